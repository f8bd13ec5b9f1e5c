"""Show the lines of all instances of an application, across its releases, and follow new ones."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncGenerator
from typing import Any

from services.console.errors import AwayError
from services.console.logs import gaps as logs_gaps
from services.console.logs import hosts
from services.console.logs.ends import Ends
from services.console.logs.lines import Wanted
from services.console.logs.viewer import Viewer
from services.console.platform.context import Console

SECONDS = 1.0  # between two reads
PATIENCE = 3.0  # s until people must know that there are no lines
QUICK = 0.7  # s that hosts have at least
AWAY = "The log index is unavailable."
_WAITING = {"note": f"{AWAY} New lines follow when it is back."}
_RECENT = 300.0  # s in which a loss matters for the newest lines


async def documents(
    console: Console, wanted: Wanted, since: float | None, **options: Any
) -> AsyncGenerator[dict[str, Any], None]:
    """Yield the documents of `pages` one by one."""
    async with contextlib.aclosing(pages(console, wanted, since, **options)) as found:
        async for page in found:
            for document in page:
                yield document


async def pages(
    console: Console,
    wanted: Wanted,
    since: float | None,
    *,
    follow: bool,
    resumes: bool = False,
    page_size: int = 0,
    until: str = "",
) -> AsyncGenerator[list[dict[str, Any]], None]:
    """Yield lines, marks and notes for the API. `since`: seconds before now; None: only the newest lines.

    Without the log index, show the last lines from the hosts. Raise AwayError if they do not answer, either.
    `resumes`: the client follows, and has lost its connection. `page_size`, `until`: see `Viewer.page`.
    """
    read = time.time()
    viewer = Viewer(console, wanted, read - (since or 0))
    away = False
    gaps = asyncio.ensure_future(logs_gaps.reason(console, "containers", read - (since or _RECENT), app=wanted.app_id))
    try:
        first = viewer.page(since, until, page_size) if page_size else viewer.before(read, since)
        async with contextlib.aclosing(first):
            async for page in first:
                if page:  # an empty one would suppress the heartbeat
                    yield page
        if reason := await gaps:
            yield [{"note": f"Lines may be missing: {reason}."}]
    except AwayError as error:
        away = True
        if until:
            raise
        if resumes:  # the hosts would repeat lines that the client has, and lack others
            read -= since or 0
            yield [_WAITING]
        else:
            viewer.skip(read)  # lines from the hosts have no ids, and would come twice
            found = await hosts.last_lines(console, wanted, error, max(QUICK, PATIENCE - (time.time() - read)))
            yield [{"note": f"{AWAY} Showing the last lines from the hosts, without stopped instances."}, *found]
    finally:
        gaps.cancel()
    if not follow:
        yield [{"end": True}]  # a stream without it was cut off
        return
    async with contextlib.aclosing(_later(viewer, Ends(console, wanted), read, away=away)) as later:
        async for page in later:
            yield page


async def _later(viewer: Viewer, ends: Ends, read: float, *, away: bool) -> AsyncGenerator[list[dict[str, Any]], None]:
    """Yield new lines without an end. `read`: when lines were read before. `away`: people know that the index is."""
    while True:
        await asyncio.sleep(SECONDS)
        now = time.time()
        try:
            found = await viewer.later(read, now)
        except AwayError:
            if not away:
                yield [_WAITING]
            away = True
            continue
        read, away = now, False
        if page := [*found, *await ends.new(now)]:
            yield page
