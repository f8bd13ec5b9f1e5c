"""Run a command in an instance or forward its port, over a WebSocket. Each attempt is audited."""

from __future__ import annotations

import asyncio
import contextlib
import secrets
import shlex
import time
from functools import partial
from typing import Any, NoReturn

import orjson
from aiohttp import WSCloseCode, web

from services.console import audit, defects
from services.console.api import access, limits, streams
from services.console.api import runs as runs_api
from services.console.api.requests import CONSOLE, PERSON, app_of, permit, source
from services.console.errors import ConsoleError, Exit
from services.console.exec import agent, failures, leaving, relay, runs
from services.console.exec.places import Places
from services.console.exec.request import Wanted, choose, marathon_id, parse
from services.console.explain.databases import health
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import Instance, short_id
from services.console.records import recent, unreleased
from utopia_lib.messages import exec_messages as messages
from utopia_lib.service.slowness import stretched

ACTION = "exec"  # a CI token has it only on request
_FORWARD = "forward"  # in the audit. It needs the permission for ACTION
PLACES = web.AppKey("exec places", Places)


class _Trail:
    """The audit records of one attempt. `facts` grows as they become known."""

    def __init__(self, request: web.Request, command: str) -> None:
        self.command = command
        self._who, self._source, self._app = request[PERSON].name, source(request), app_of(request)
        self.facts: dict[str, Any] = {"session": secrets.token_hex(4)}
        self._began = time.monotonic()

    def started(self) -> None:
        """Record the start at once: a console that is killed records no end."""
        self._record("started")

    def ended(self, result: str) -> None:
        self._record(result, duration=f"{time.monotonic() - self._began:.1f} s")

    def _record(self, result: str, **more: Any) -> None:
        audit.record(self._who, self.command, result, source=self._source, app=self._app, **self.facts, **more)


async def session(request: web.Request) -> web.StreamResponse:
    """Serve one session. Refusals are messages too, so that the audit has their command.

    The command is not in the URL, which the edge logs.
    """
    return await _serve(request, ACTION)


async def forward(request: web.Request) -> web.StreamResponse:
    """Carry TCP connections to a port of an instance. It needs the permission for `exec`."""
    return await _serve(request, _FORWARD)


async def _serve(request: web.Request, command: str) -> web.StreamResponse:
    client = web.WebSocketResponse(compress=False, max_msg_size=2 * messages.PIECE)
    if not client.can_prepare(request):
        raise ConsoleError("this path needs a WebSocket", status=Exit.USAGE, http=426, next_steps=[f"utopia {command}"])
    trail, result = _Trail(request, command), "interrupted"
    await client.prepare(request)
    try:
        async with access.lasting(request):
            status = await _run(request, client, trail)
        result = "the instance has stopped" if command == _FORWARD else f"exit status {status}"
        last = messages.EXITED + orjson.dumps({"exitStatus": status})
    except Exception as error:
        known = error if isinstance(error, ConsoleError) else defects.defect(error, request.path)
        known = failures.without_command(known) if command == _FORWARD else known
        result, last = known.what.partition(";")[0], messages.FAILED + orjson.dumps(known.document())
        if command == _FORWARD and client.close_code == WSCloseCode.OK:
            result = "closed"
        else:
            trail.facts["cause"] = known.cause
    finally:
        trail.ended(result)
    with contextlib.suppress(ConsoleError):  # the client is gone
        await relay.send(client, last)
    await client.close()
    return client


async def _run(request: web.Request, client: web.WebSocketResponse, trail: _Trail) -> int:
    console, app = request.app[CONSOLE], app_of(request)
    try:
        async with asyncio.timeout(stretched(limits.SECONDS)):
            wanted = parse((await client.receive()).data, forwards=trail.command == _FORWARD)
    except TimeoutError as error:
        raise ConsoleError("no request has arrived in time", status=Exit.UNREACHABLE, http=408) from error
    trail.facts |= {"port": wanted.port} if wanted.port else {"command": shlex.join(wanted.command) or "(shell)"}
    trail.facts |= {"process": wanted.process, "instance": wanted.instance, "terminal": wanted.term}
    trail.facts |= {"command": f"(input of {wanted.run})"} if wanted.run else {}
    action = runs_api.ACTION if wanted.run else ACTION
    person = permit(request, action, request.match_info["team"])
    async with contextlib.AsyncExitStack() as stack:
        stack.enter_context(request.app[PLACES].taken(person))
        if wanted.run:
            heartbeat = partial(relay.send, client, messages.CONFIRM + messages.COUNT.pack(0))
            link = await runs.link(console, app, wanted, by=person.name, stack=stack, waiting=heartbeat)
            trail.facts |= _where(link.instance)
        else:
            if wanted.port and not (wanted.instance or wanted.process):
                app = await health.serving(console, app)
            instance = await _instance(console, app, wanted)
            trail.facts |= _where(instance)
            link = await stack.enter_async_context(
                agent.opened(console.settings, marathon_id(app, wanted), instance, wanted)
            )
        trail.started()
        started = {"app": app, "process": wanted.process, **_where(link.instance)}
        await relay.send(client, messages.STARTED + orjson.dumps(started))
        guards = [_until_shutdown(request)]
        if wanted.port and not wanted.instance:
            guards.append(leaving.announce(console, marathon_id(app, wanted), link.instance.id, client))
        return await relay.run(client, link, *guards)


async def _instance(console: Console, app: str, wanted: Wanted) -> Instance:
    try:
        return await choose(console.marathon, app, wanted)
    except ConsoleError as error:
        if error.http == 404 and await marathon.read(console.marathon, f"/{app}") is None:
            unreleased.refuse(app, await recent.read(console, app))
        raise


def _where(instance: Instance) -> dict[str, str]:
    return {"instance": short_id(instance.id), "task": instance.id, "host": instance.host}


async def _until_shutdown(request: web.Request) -> NoReturn:
    await request.app[streams.ENDING].wait()
    raise failures.lost("the console is stopping")


def add_to(app: web.Application) -> None:
    """Add the routes, and the count of sessions."""
    app[PLACES] = Places()
    app.router.add_get("/v1/apps/{team}/{name}/exec", session, allow_head=False)
    app.router.add_get("/v1/apps/{team}/{name}/forward", forward, allow_head=False)
