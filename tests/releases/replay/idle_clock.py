"""Run an event loop whose time passes only while it has nothing to do.

The services give each other a second or two for an answer. In this loop, a busy machine makes no answer late.
"""

from __future__ import annotations

import asyncio
import selectors
import time
from collections.abc import Coroutine
from typing import Any
from unittest import mock


class _Selector(selectors.DefaultSelector):
    now = time.monotonic()

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        ready = super().select(timeout)
        if not ready and timeout:
            self.now += timeout
        return ready


def run(work: Coroutine[Any, Any, Any]) -> Any:
    selector = _Selector()
    with (
        mock.patch("time.monotonic", lambda: selector.now),
        asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selector)) as runner,
    ):
        return runner.run(work)
