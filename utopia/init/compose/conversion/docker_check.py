"""Find the health check that Docker would run, from the image's HEALTHCHECK and Compose's `healthcheck`. Pure."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, NamedTuple

from utopia.init.compose.conversion.images import SHELL, Image
from utopia.init.compose.project import Json

NO_SHELL = "the platform runs a check with `sh`, which the image lacks"
_DAY = 86400  # the longest time in utopia.yaml


class Check(NamedTuple):
    """`words`: the program with its arguments. Times are in seconds. The defaults are Docker's."""

    words: tuple[str, ...]
    interval: float = 30
    timeout: float = 30
    start_period: float = 0
    retries: int = 3

    @property
    def script(self) -> str:
        """Return the text, if the words only pass one to the usual shell."""
        return self.words[2].strip() if self.words[:2] == SHELL and len(self.words) == 3 else ""

    @property
    def start(self) -> float:
        """Return the time after which Docker calls a container unhealthy that has never passed."""
        return self.start_period + self.interval * self.retries

    @property
    def times(self) -> Json:
        """Return `every` and `timeout` of utopia.yaml."""
        return {"every": time(self.interval), "timeout": time(self.timeout)}


def of(image: Image, written: Mapping[str, Any] | None = None) -> Check | None:
    """Return the check, or None if there is none. Each value of `written` that is not 0 or empty beats the image's."""
    given = {key: value for each in (image.check, written or {}) for key, value in each.items() if value}
    kind, *words = given.get("test") or ("NONE",)
    if given.get("disable") or kind == "NONE" or not "".join(words).strip():
        return None
    numbers = {key: given[key] for key in Check._fields[1:] if key in given}
    return Check((*(image.shell if kind == "CMD-SHELL" else ()), *words), **numbers)


def time(seconds: float) -> str:
    """Return a time for utopia.yaml."""
    return f"{min(max(math.ceil(seconds), 1), _DAY)}s"
