"""Gather the sections of a page. A source that is late or away stops only its own section."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Hashable
from dataclasses import dataclass
from functools import partial
from typing import Any

from aiohttp import web

from services.console import defects
from services.console.errors import AwayError, ConsoleError
from services.console.platform.shared import Shared

SECONDS = 2.0  # that a page waits for a section


@dataclass(frozen=True, slots=True)
class Section:
    """`data` is None if nothing is known. `problem`: why the data is old, or an empty text."""

    data: Any
    at: float  # seconds since 1970
    problem: str = ""


class Sections:
    """Sends a query once for all viewers of the same moment. A late answer is there for the next refresh."""

    def __init__(self, shared: Shared) -> None:
        self._shared = shared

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
        last = self._shared.last(key)
        if last and last.age < every:
            return Section(last.value, last.at)
        asking = partial(self._shared.remember, key, query) if keep else query
        try:
            async with asyncio.timeout(seconds):
                return Section(await self._shared.get(("section", key), asking), time.time())
        except TimeoutError:
            return self._old(key, f"No answer within {seconds:g} s")
        except AwayError as error:
            return self._old(key, f"{error.service} does not answer")
        except ConsoleError:  # for example: the application does not exist
            raise
        except Exception as error:
            return self._old(key, defects.defect(error, f"the section {key}").what)

    def _old(self, key: Hashable, problem: str) -> Section:
        last = self._shared.last(key)
        return Section(last.value, last.at, problem) if last else Section(None, time.time(), problem)


SECTIONS = web.AppKey("sections", Sections)
