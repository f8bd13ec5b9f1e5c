"""Show which applications call each other. Everyone with a login may look."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

from aiohttp import web

from services.console.api.requests import CONSOLE
from services.console.errors import ConsoleError, Exit
from services.console.explain import calls
from services.console.platform import links
from services.console.platform.context import Console


async def listed(request: web.Request) -> web.Response:
    """List who calls whom, and the calls that a closed environment refuses."""
    console = request.app[CONSOLE]
    found = await report(console, request.query.get("of", "").replace(",", " ").split())
    if not found:
        raise ConsoleError(
            f"{console.settings.environment} does not record calls",
            status=Exit.INVALID,
            http=409,
            cause="with its scheduler, all calls pass the edges, and none is refused",
        )
    return web.json_response(found)


async def report(console: Console, scope: Sequence[str]) -> dict[str, Any]:
    """Return the calls of these teams and applications; nothing if the scheduler has none. Raise ConsoleError."""
    known = await links.read(console)
    if known is None:
        return {}
    found = calls.document(known, time.time(), scope)
    if not found["calls"] and (missing := [each for each in scope if "/" in each and each not in known.apps]):
        what = f"{missing[0]} does not exist on {console.settings.environment}"
        raise ConsoleError(what, status=Exit.INVALID, http=404, next_steps=("utopia calls --all",))
    return found


ROUTES = (web.get("/v1/calls", listed),)
