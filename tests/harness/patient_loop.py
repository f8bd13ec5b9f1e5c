"""Run asyncio tests in a time that only passes while nothing happens.

On a busy machine, a timer may be due before the work that the test expects by then was done. Here the clock of the
event loop stops while callbacks run. It counts only the time that the loop waits, up to the next timer. So
`asyncio.sleep(0.1)` gives all other tasks the turns that they need, and `asyncio.timeout(5)` means 5 s without work.
"""

from __future__ import annotations

import asyncio
import selectors
import time

_TURN = 1e-6  # seconds that a turn counts at least, so that a loop that never waits reaches its time limit


class _Selector(selectors.DefaultSelector):
    """Measure how long the loop waits."""

    waited = 0.0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if ready := super().select(0):  # a stall of the machine here is no wait
            self.waited += _TURN
            return ready
        began = time.monotonic()
        ready = super().select(timeout)
        passed = time.monotonic() - began
        self.waited += max(_TURN, passed if timeout is None else min(passed, timeout))
        return ready


class _Loop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        self._clock = _Selector()
        super().__init__(self._clock)

    def time(self) -> float:
        return self._clock.waited


class Policy(asyncio.DefaultEventLoopPolicy):
    """Create such loops for `asyncio.run`."""

    def new_event_loop(self) -> asyncio.AbstractEventLoop:
        return _Loop()
