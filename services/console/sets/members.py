"""Observe, start and stop the members of a set. All functions raise AwayError."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from services.console import audit, defects
from services.console.data import move_plan
from services.console.errors import AwayError, ConsoleError, Exit, unchanged
from services.console.platform.context import Console
from services.console.records import history, running, turns, watches
from services.console.records import sets as record
from services.console.records.sets import Member, Set
from services.console.releases import databases, requests, stream
from services.console.releases.request import Request
from services.console.rules.finding import refuse
from services.console.sets import password, restore
from services.console.sets.decide import Snapshot
from utopia_lib.model.definition import storing


async def observe(console: Console, found: Set, member: Member, ahead: Mapping[str, str]) -> Snapshot:
    """Return the snapshot. `ahead`: from `hold_places`."""
    store, now = console.store, time.time()
    if member.result == record.WATCHED:
        if await watches.read(store, member.app, member.release):
            return Snapshot(now=now, watched=True)
        release = await history.read(store, member.app, member.release)
        return Snapshot(now=now, verdict=release.verdict if release else None)
    if events := await stream.of_job(console, member.app, member.id, member.release if member.started else None):
        end, paused = events.list[-1]["end"] if events.over else None, any("pause" in each for each in events.list)
        return Snapshot(now=now, release=events.release, end=end, paused=paused)
    for app in filter(None, (member.app, member.user if found.wait else "")):
        if (job := await running.job_of(store, app)) and job.id != member.id:
            return Snapshot(now=now, obstacle=f"{job.by} is deploying release {job.release} of {app}")
    return Snapshot(now=now, obstacle=ahead.get(member.user or member.app, ""))


async def hold_places(console: Console, found: Set) -> dict[str, str]:
    """Renew the places of the members that wait, as their client did. Return who is ahead, by application."""
    texts = {}
    for each in found.pending:
        if each.ticket and each.result == record.NOT_STARTED:
            try:
                if ahead := await turns.hold(console.store, each.app, each.ticket, found.by, time.time()):
                    texts[each.app] = (
                        f"earlier deployments of {each.app} by {', '.join(dict.fromkeys(ahead))} come first"
                    )
            except AwayError:
                raise
            except ConsoleError:
                texts[each.app] = f"{turns.MOST} deployments of {each.app} are waiting"
    return texts


async def leave_places(console: Console, before: Set, after: Set) -> None:
    """Give up the places that are no longer needed. After a crash, they expire."""
    waiting = {each.id for each in after.pending if each.result == record.NOT_STARTED}
    for old in before.pending:
        if old.ticket and old.result == record.NOT_STARTED and old.id not in waiting:
            await turns.leave(console.store, old.app, old.ticket, before.by, time.time())


async def start(console: Console, found: Set, member: Member) -> Snapshot:
    """Start the member unless it has started, and return what that has shown."""
    note = partial(audit.record, found.by, member.do, source=found.source, app=member.app, set=found.id)
    try:
        if (request := await _request(console, found, member)) is None:
            return Snapshot(now=time.time(), unchanged=0)
        note = partial(note, **move_plan.audited(request))
        plan, started = await _launch(console, found, member, request)
    except AwayError:
        raise
    except Exception as raised:  # also a defect must end the set
        error = raised if isinstance(raised, ConsoleError) else defects.defect(raised, f"the set {found.id}")
        if (seen := await observe(console, found, member, {})).release is not None:
            return seen
        # Only the request of a database is made again; any other stays stale.
        if error.status == Exit.IN_PROGRESS or (error.more.get("stale") and member.user):
            return replace(seen, obstacle=seen.obstacle or f"another deployment of {member.app} came first")
        note(audit.refusal(error))
        what = f"{error.problem}; {member.app} was not changed" if error.outcome else error.what  # earlier members were
        return Snapshot(now=time.time(), refusal={**error.document()["error"], "what": what})
    release = plan["release"] or 0
    note(
        "started" if started else "nothing to change",
        release=release,
        why=request.why,
        **move_plan.audited(request, plan),
    )
    if started:
        return Snapshot(now=time.time(), release=release)
    return Snapshot(now=time.time(), unchanged=release, watched=bool(plan["watch"]))


async def _launch(console: Console, found: Set, member: Member, request: Request) -> requests.Started:
    if member.kind.restores:
        return await restore.start(console, member, request, found.by)
    if member.app == found.password:
        await password.store(console, member.app, found.by)
    return await requests.start(
        console, member.app, request, found.by, may_stop=False, job_id=member.id, may_restore=found.may_restore
    )


async def _request(console: Console, found: Set, member: Member) -> Request | None:
    """Return the request, or None for a database that needs none. Raise ConsoleError."""
    stored = await record.request(console.store, found, member)
    if stored is None:
        raise unchanged(f"the request for {member.app} was not stored in time", 503, "run the same command again")
    if member.user:  # only now, because others may have created, resized or upgraded it
        planned = await databases.plan(console, storing.load(stored["user"]), None)
        refuse(planned.findings)
        if not planned.due:
            return None
        [due] = planned.due
        stored = due["request"] | ({"image": stored["image"]} if due["build"] and stored["image"] else {})
    request: Request = storing.typed(Request, stored)
    return request


async def stop(console: Console, found: Set, member: Member) -> None:
    """Stop the member's deployment, and no other."""
    active = await running.read(console.store, member.app)
    if active and active.job.id == member.id and not active.job.stopped_by:
        await running.stop(console.store, active, found.stopped_by)
