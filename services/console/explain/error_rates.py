"""Distinguish failing requests from stray errors. Pure."""

from __future__ import annotations

import math
from typing import NamedTuple

from services.console.phrases import count

WINDOW = 60  # s of requests that describe the present
SLIGHT, GRAVE = 0.05, 0.25  # rises of the share of failed requests
_MANY, _FEW = 10, 5  # additional failures that are needed. Few are enough if they are half of all requests
_DEVIATIONS = 4  # standard deviations, so that chance is no explanation


class Requests(NamedTuple):
    """The requests of some time, and those with a status from 500 on."""

    total: int = 0
    failed: int = 0

    @property
    def share(self) -> float:
        """Return the share of failed requests, 0 without requests."""
        return self.failed / self.total if self.total else 0.0

    def __str__(self) -> str:
        return f"{self.failed:,} of {count(self.total, 'request')} failed"


def jumped(before: Requests, now: Requests, least: float) -> bool:
    """Return whether the share of failed requests has risen by `least`, and by more than chance explains."""
    rise = now.share - before.share
    if rise < least or now.failed - before.share * now.total < (_FEW if rise >= 0.5 else _MANY):
        return False
    variance = before.share * (1 - before.share) * (1 / now.total + 1 / max(before.total, 1))
    return rise > _DEVIATIONS * math.sqrt(variance)


def grave(requests: Requests) -> bool:
    """Return whether so many requests fail that the application is not healthy."""
    return jumped(Requests(), requests, GRAVE)
