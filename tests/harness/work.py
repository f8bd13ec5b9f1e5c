"""Judge the cost of code without seconds, which depend on the machine and its load."""

from __future__ import annotations

import gc
import math
import statistics
import sys
import time
from collections.abc import Callable
from typing import Any

_ENOUGH = 0.03  # seconds of repeated calls; a single short call says more about caches than about the code


class Lines:
    """Count the lines of Python that this thread runs in a `with` block. Fail at once after `most`."""

    def __init__(self, most: float = math.inf) -> None:
        self.count, self._most = 0, most

    def __enter__(self) -> Lines:
        def trace(_frame: object, event: str, _argument: object) -> Any:
            if event == "line":
                self.count += 1
                assert self.count <= self._most, f"more than {self._most} lines have run"
            return trace

        self._before, self._collects = sys.gettrace(), gc.isenabled()
        gc.disable()  # it would run the finalizers of earlier tests
        sys.settrace(trace)
        return self

    def __exit__(self, *_error: object) -> None:
        sys.settrace(self._before)
        if self._collects:
            gc.enable()
        assert self.count <= self._most, f"more than {self._most} lines have run"  # the code may have caught the first


def relative_cost(call: Callable[[], object], reference: Callable[[], object]) -> float:
    """Return how many times the processor time of `reference` a call takes. Leave a margin of at least three times.

    This also sees work inside one line, such as a regular expression or a search in a list.
    """
    return _cost(call) / _cost(reference)


def assert_linear(prepare: Callable[[int], Callable[[], object]], size: int) -> None:
    """Fail if an item costs much more at this size than at 1/32 of it. `prepare(size)` returns the call to measure."""
    small = size // 32
    for _ in range(3):  # a busy machine spoils one measurement; code that is not linear fails each
        if (growth := relative_cost(prepare(size), prepare(small)) * small / size) < 5:
            return
    raise AssertionError(f"an item costs {growth:.1f} times as much among {size} as among {small}")


def _cost(call: Callable[[], object]) -> float:
    collects, costs = gc.isenabled(), list[float]()
    gc.disable()
    try:
        while sum(costs) < _ENOUGH * (1 if len(costs) > 1 else 10):
            began = time.thread_time()
            call()
            costs.append(time.thread_time() - began)
    finally:
        if collects:
            gc.enable()
    return statistics.median_low(filter(None, costs))  # not the least: a virtual machine's clock can omit time
