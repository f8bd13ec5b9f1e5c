"""Gather the sections of a page. A source that is late or away stops only its own section."""

from __future__ import annotations

import asyncio
import time
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Hashable
from dataclasses import dataclass
from typing import Any

from aiohttp import web

from services.console import defects
from services.console.errors import AwayError, ConsoleError
from services.console.platform.shared import Shared

SECONDS = 2.0  # that a page waits for a section
KEPT = 500  # last answers, to show while their source is away


@dataclass(frozen=True, slots=True)
class Section:
    """`data` is None if nothing is known. `problem`: why the data is old, or an empty text."""

    data: Any
    at: float  # seconds since 1970
    problem: str = ""


class Sections:
    """Remembers the last answer to each query, and sends a query once for all viewers of the same moment."""

    def __init__(self, shared: Shared) -> None:
        self._shared = shared
        self._last: OrderedDict[Hashable, Section] = OrderedDict()

    async def get(
        self,
        key: Hashable,
        query: Callable[[], Awaitable[Any]],
        *,
        every: float = 0.0,
        seconds: float = SECONDS,
        keep: bool = True,
    ) -> Section:
        """Return the answer to `query`, or the last one if its source does not answer in time.

        `every`: show the last answer to all viewers for so many seconds. Raise ConsoleError if there is nothing to
        show. A defect stops only this section.
        """
        last = self._last.get(key)
        if last and time.time() - last.at < every:
            return last
        try:
            async with asyncio.timeout(seconds):
                found = Section(await self._shared.get(("section", key), query), time.time())
        except TimeoutError:
            return self._old(key, f"No answer within {seconds:g} s")
        except AwayError as error:
            return self._old(key, f"{error.service} does not answer")
        except ConsoleError:  # for example: the application does not exist
            raise
        except Exception as error:
            return self._old(key, defects.defect(error, f"the section {key}").what)
        if not keep:
            return found
        self._last[key] = found
        self._last.move_to_end(key)
        if len(self._last) > KEPT:
            self._last.popitem(last=False)
        return found

    def _old(self, key: Hashable, problem: str) -> Section:
        last = self._last.get(key)
        return Section(last.data, last.at, problem) if last else Section(None, time.time(), problem)


SECTIONS = web.AppKey("sections", Sections)
