"""Do the same for many nodes at a time, and keep the result or the error of each."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

Name = TypeVar("Name")
Result = TypeVar("Result")
Expected = TypeVar("Expected", bound=Exception)


def each(
    names: Iterable[Name], work: Callable[[Name], Result], expected: type[Expected], *, at_once: int
) -> dict[Name, Result | Expected]:
    """Call `work(name)` for all names, at most `at_once` at a time. An expected error is the result of its name."""

    def attempt(name: Name) -> Result | Expected:
        try:
            return work(name)
        except expected as error:
            return error

    every = list(names)
    with ThreadPoolExecutor(max(1, min(at_once, len(every)))) as pool:
        return dict(zip(every, pool.map(attempt, every), strict=True))
