"""List and take the backups of an application. A restore is a deployment."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncGenerator
from functools import partial

from aiohttp import web

from services.common.accounts.people import belongs
from services.console import audit
from services.console.api import streams
from services.console.api.requests import CONSOLE, PERSON, app_of, permit, source
from services.console.data import backups
from services.console.errors import ConsoleError
from services.console.records.documents import Json

ACTION = "backup"
_PATH = "/v1/apps/{team}/{name:[a-z0-9.-]+}/backups"


async def listed(request: web.Request) -> web.Response:
    """Return the backups, also of a removed application. Only its team sees them: they have the command's output."""
    if not belongs(request[PERSON], request.match_info["team"]):
        permit(request, ACTION, request.match_info["team"])
    app = app_of(request)
    return web.json_response({"app": app, "backups": await backups.listed(request.app[CONSOLE].settings, app)})


async def take(request: web.Request) -> web.StreamResponse:
    """Take a backup, send its progress, and record the attempt."""
    return await streams.send(request, _taken(request))


async def _taken(request: web.Request) -> AsyncGenerator[Json, None]:
    app, who = app_of(request), request[PERSON].name
    record = partial(audit.record, who, ACTION, source=source(request), app=app)
    result, name = "started; the client left before the end", ""
    try:
        permit(request, ACTION, request.match_info["team"])
        async with contextlib.aclosing(backups.take(request.app[CONSOLE].settings, app, who)) as documents:
            async for document in documents:
                if "backup" in document:
                    result, name = "ok", document["backup"]["name"]
                yield document
    except ConsoleError as error:
        result = error.what
        raise
    finally:
        record(result, backup=name)


ROUTES = (web.get(_PATH, listed), web.post(_PATH, take))
