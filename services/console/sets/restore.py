"""Restore into a new database as a set: its deployment without an instance, and then the restore.

Both members are the new database, so the source is only read.
"""

from __future__ import annotations

import uuid
from dataclasses import asdict, replace

from services.console.data import agents, restore_plan
from services.console.platform.context import Console
from services.console.records import sets as record
from services.console.records.documents import Json
from services.console.records.sets import Member, Set
from services.console.releases import requests
from services.console.releases.request import Request
from services.console.sets.wanted import Entry
from services.console.state.store import Store

_EXTRA_SECONDS = 32.0  # for busy hosts; as many as they get for the client's plan


async def listed(console: Console, entry: Entry) -> list[tuple[Member, Json]]:
    """Return the members with their requests. Raise ConsoleError if the restore could not start."""
    with agents.waiting_longer(_EXTRA_SECONDS):
        plan = await restore_plan.make(console, entry.app, entry.request)
    requests._check(console, replace(plan, databases=()))
    # The first member changes the base. Instead, the restore checks at its turn that the database is still empty.
    request = replace(entry.request, base=None)
    if plan.move:  # there may be a newer backup by then
        request = replace(request, to=plan.move["to"], backup="" if request.at else plan.move["backup"])
    steps = [*(due["request"] for due in plan.databases), asdict(request)]
    return [(Member(app=entry.app, do=each["do"], id=uuid.uuid4().hex), each) for each in steps]


async def start(console: Console, member: Member, request: Request, by: str) -> requests.Started:
    """Start the restore, at most once. Raise ConsoleError and AwayError."""
    with agents.waiting_longer(_EXTRA_SECONDS):
        return await restore_plan.start(console, member.app, request, by, job_id=member.id)


async def coming(store: Store, app: str, request: Request) -> Set | None:
    """Return the set that is about to start the same restore. Raise AwayError."""
    for found in await record.unfinished(store):
        last = found.members[-1]
        if last.app == app and last.kind.restores and last.result == record.NOT_STARTED and not found.stopped_by:
            own = await record.request(store, found, last)
            if own and own["of"] == request.of and (request.at or request.backup) in ("", own["at"], own["backup"]):
                return found
    return None
