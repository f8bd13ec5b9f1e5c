"""Start, follow and stop sets."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator

from aiohttp import web

from services.console.api import streams
from services.console.api.requests import CONSOLE, PERSON, audited, body, permit, source
from services.console.errors import ConsoleError, Exit
from services.console.records import sets as record
from services.console.records.documents import Json
from services.console.records.sets import Set
from services.console.sets import admission
from services.console.sets.wanted import MOST_BYTES, Wanted
from utopia_lib.service.accounts.people import PREVIEW, PREVIEWS, TEAM, belongs, may

_ONE = "/v1/sets/{set:[0-9a-f]{16}}"
_LOOK_SECONDS = 2.0  # unless ZooKeeper reports a change


async def start(request: web.Request) -> web.StreamResponse:
    """Check and store an ordered list of deployments or removals, a database's new password, or a restore."""
    wanted = await _wanted(request.clone(client_max_size=MOST_BYTES))
    for each in wanted.members:
        permit(request, PREVIEW if each.request.preview else each.request.do, each.app.partition("/")[0])
        if each.request.kind.restores:  # it creates the database
            permit(request, "deploy", each.app.partition("/")[0])
    for action in ("secret", "restart") if wanted.password else ():
        permit(request, action, wanted.password.partition("/")[0])
    return await streams.send(request, _accepted(request, wanted))  # many plans can outlast an ordinary request


async def _wanted(request: web.Request) -> Wanted:
    wanted = await body(request, Wanted)
    wanted.check()
    return wanted


async def _accepted(request: web.Request, wanted: Wanted) -> AsyncGenerator[Json, None]:
    name = request.match_info["set"]
    apps = [each.app for each in wanted.members] or [wanted.password]
    may_restore = all(may(request[PERSON], "restore", app.partition("/")[0]) for app in apps)
    with audited(request, "set", set=name, apps=apps):
        found = await admission.accept(
            request.app[CONSOLE], name, wanted, request[PERSON].name, source(request), may_restore=may_restore
        )
    yield found.document()


async def follow(request: web.Request) -> web.StreamResponse:
    """Send a set now and after each change, until it has an `end`. Only its teams may read it."""
    found = await _found(request)
    for each in found.members:
        if not belongs(request[PERSON], each.team):  # an error can quote the file
            permit(request, "deploy", each.team)
    return await streams.send(request, _states(request, found))


async def _states(request: web.Request, found: Set) -> AsyncGenerator[Json, None]:
    yield found.document()
    while not found.end:
        change = await record.next_change(request.app[CONSOLE].store, found.id)
        before, found = found, await _found(request)
        if found != before:
            yield found.document()
        if not found.end:
            await asyncio.wait([change], timeout=_LOOK_SECONDS)


async def stop(request: web.Request) -> web.Response:
    """Stop a set: its deployments in progress are rolled back, and no other one starts."""
    found = await _found(request)
    with audited(request, "stop set", set=found.id):
        for each in found.members:
            permit(request, "rollback", each.team, PREVIEWS if each.preview else TEAM)
        await record.stop(request.app[CONSOLE].store, found.id, request[PERSON].name)
    return web.json_response(found.document(), status=202)


async def _found(request: web.Request) -> Set:
    name = request.match_info["set"]
    if found := await record.read(request.app[CONSOLE].store, name):
        return found
    what = f"the set {name} was not accepted, or has ended long ago"
    raise ConsoleError(what, status=Exit.INVALID, http=404, next_steps=("utopia status --all",))


ROUTES = (web.put(_ONE, start), web.get(_ONE, follow), web.delete(_ONE, stop))
