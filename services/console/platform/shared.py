"""Share answers among all who need the same one at the same moment, so that many viewers cost as much as one."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Hashable
from typing import Any, TypeVar

T = TypeVar("T")


class Shared:
    """Keeps each answer, or its error, for `seconds` after its request."""

    def __init__(self, seconds: float = 1.0) -> None:
        self._seconds = seconds
        self._kept: dict[Hashable, tuple[float, asyncio.Future[Any]]] = {}

    async def get(self, key: Hashable, query: Callable[[], Awaitable[T]], seconds: float = 0) -> T:
        """Return the answer to `query`, which runs only if there is no recent one under this key.

        `seconds`: keep this answer that much longer.
        """
        now = time.monotonic()
        self._kept = {
            name: (at, answer)
            for name, (at, answer) in self._kept.items()
            if now - at < self._seconds or not answer.done()
        }
        if key not in self._kept:
            answer = asyncio.ensure_future(query())
            answer.add_done_callback(_seen)
            self._kept[key] = (now + seconds, answer)
        result: T = await asyncio.shield(self._kept[key][1])  # one viewer who leaves does not stop the others' request
        return result

    async def within(self, wait: float, key: Hashable, query: Callable[[], Awaitable[T]], seconds: float = 0) -> T:
        """Do the same as `get`, but raise TimeoutError `wait` seconds after the query began.

        So a silent host costs that time once, however many parts of a report need it.
        """
        if key in self._kept and not self._kept[key][1].done():
            wait -= time.monotonic() - (self._kept[key][0] - seconds)
        async with asyncio.timeout(wait):
            return await self.get(key, query, seconds)

    def expire(self) -> None:
        """Forget all answers, except those that are kept for longer."""
        now = time.monotonic()
        self._kept = {name: (at, answer) for name, (at, answer) in self._kept.items() if at > now}

    def drop(self, key: Hashable) -> None:
        """Forget an answer."""
        self._kept.pop(key, None)


def _seen(answer: asyncio.Future[Any]) -> None:
    """Mark an error as seen, in case that no viewer is left."""
    if not answer.cancelled():
        answer.exception()
