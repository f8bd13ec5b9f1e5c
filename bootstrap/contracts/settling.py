"""Repeat the checks of a state that settles by itself: an election, a new copy of an index, a route on its way.

Checks of logins and of running units do not settle. A service that crashes again and again would pass them.
"""

from __future__ import annotations

import functools
import time
from collections.abc import Callable
from typing import Generic, ParamSpec, TypeVar

import pytest

from bootstrap.base import pace
from bootstrap.contracts.delays import DELAYS
from bootstrap.health.kept_connections import KEPT
from bootstrap.health.net import UnansweredError

SECONDS = 90.0
PAUSE_SECONDS = 1.0
_NOT_YET = (AssertionError, pytest.fail.Exception, UnansweredError, OSError)

Value = TypeVar("Value")
Fixtures = ParamSpec("Fixtures")


class Sample(Generic[Value]):
    """An answer that several checks share. It is requested again when one of them is repeated."""

    def __init__(self, request: Callable[[], Value]) -> None:
        self._request = request
        self._answer: Value | BaseException | None = None

    def __call__(self) -> Value:
        if self._answer is None:
            try:
                self._answer = self._request()
            except _NOT_YET as error:  # also shared, or the check of every node would wait for the same timeout
                self._answer = error
        if isinstance(self._answer, BaseException):
            raise self._answer
        return self._answer

    def forget(self) -> None:
        """Discard the answer."""
        self._answer = None


class Patience:
    """The time that all checks together may wait. With a limit for each, a broken cluster would get no verdict."""

    def __init__(self, seconds: float) -> None:
        self._left = seconds

    def end(self) -> None:
        """Let no check wait any longer."""
        self._left = 0.0

    def settles(self, check: Callable[Fixtures, None]) -> Callable[Fixtures, None]:
        """Decorate a check: repeat it until it passes. When the time is used up, raise its last failure."""

        @functools.wraps(check)
        def repeated(*args: Fixtures.args, **fixtures: Fixtures.kwargs) -> None:
            while True:
                started = pace.now()
                try:
                    return check(*args, **fixtures)
                except _NOT_YET as error:
                    self._left -= pace.now() - started + PAUSE_SECONDS
                    if self._left < 0:
                        raise
                    DELAYS.failing(str(error) or type(error).__name__)
                time.sleep(PAUSE_SECONDS)
                for fixture in fixtures.values():
                    if isinstance(fixture, Sample):
                        fixture.forget()
                KEPT.close()

        return repeated


PATIENCE = Patience(SECONDS)
settles = PATIENCE.settles
