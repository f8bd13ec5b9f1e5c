"""Refuse a change whose instances are known not to start. It can still stop, or go to another host."""

from __future__ import annotations

import asyncio

from services.console.errors import Exit, unchanged
from services.console.explain import _lost_host, drained, lost_data
from services.console.explain._databases.steps import reworded
from services.console.explain.problem import Problem
from services.console.platform import drains
from services.console.platform.context import Console
from services.console.records.documents import Json
from services.console.records.facts import Facts
from services.console.releases.draft import Draft
from services.console.releases.request import Request
from utopia.definition import Application


async def obstacle(console: Console, request: Request, facts: Facts, drafted: Draft) -> Problem | None:
    """Return why no instance can start, as `why` explains it. A change in progress may be the repair."""
    live, spec = facts.live, drafted.spec
    if live is None or spec is None or facts.running or request.worker or not drafted.changed:
        return None
    if spec.application.instances <= (live.wanted if request.kind.scales else 0):
        return None
    host = drains.pinned_to(live.definition)
    if not host or host != drains.pinned_to(drafted.definition or live.definition):
        return None
    if stopped := drained.stopped(live, await drains.known(console)):
        return stopped[0]
    lost_data.forget(console, live)  # a restart would end the only process that still has freshly deleted files
    of_host, of_folder = await asyncio.gather(_lost_host.problem(console, live), lost_data.of_database(console, live))
    return of_host or of_folder


def checked(app: Application, room: Json, found: Problem | None) -> Json:
    """Raise ConsoleError for an obstacle. A plan that does not fit keeps that refusal, and gets the right advice."""
    if found is None:
        return {**room, "next": reworded(app, room["next"])} if "next" in room else room
    if room["fits"]:
        raise unchanged(f"{app.id} cannot start", 409, *found.next, status=Exit.INVALID, cause=found.text)
    return {**room, "lines": [*room["lines"], found.text], "next": list(found.next)}
