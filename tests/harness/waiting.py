"""Wait for a condition in tests. After the time limit, fail with what was missing.

The limit only ends a test that has failed. CI uses all cores at the same time, so give it at least 60 s.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

from harness.limits import stretched

T = TypeVar("T")

# Most conditions become true within milliseconds.
SHORTEST_PAUSE, LONGEST_PAUSE = 0.0125, 0.1


def eventually(condition: Callable[[], T], seconds: float, what: str | Callable[[], str]) -> T:
    """Return the first true value of `condition`. After so many seconds, fail with `what`, a text or a function."""
    seconds = stretched(seconds)
    deadline = time.monotonic() + seconds
    pause = SHORTEST_PAUSE
    while not (value := condition()):
        assert time.monotonic() < deadline, f"after {seconds:g} s: {what() if callable(what) else what}"
        time.sleep(pause)
        pause = min(2 * pause, LONGEST_PAUSE)
    return value
