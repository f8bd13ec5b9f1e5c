"""Advance all open sets. Only the leading console does, and it keeps nothing in memory."""

from __future__ import annotations

import asyncio
import logging
import time

from services.console import audit
from services.console.errors import AwayError
from services.console.platform import recovery
from services.console.platform.context import Console
from services.console.records import running
from services.console.records import sets as record
from services.console.records.sets import Set
from services.console.sets import decide, members
from services.console.sets.decide import Effect

log = logging.getLogger(__name__)

LIST_SECONDS = 30.0  # between checks for sets, unless ZooKeeper reports one
LOOK_SECONDS = 2.0  # between checks of one set, unless ZooKeeper reports a change of it or of a member's lock


async def run(console: Console) -> None:
    """Find new sets and those of the former leader, until cancelled."""
    tasks: dict[str, asyncio.Task[None]] = {}
    swept = time.monotonic()
    async with asyncio.TaskGroup() as group:
        while True:
            try:
                change = await console.store.next_change(record.OPEN)
                await recovery.restored(console)
                tasks = {name: task for name, task in tasks.items() if not task.done()}
                for name in await console.store.names(record.OPEN):
                    if name not in tasks:
                        tasks[name] = group.create_task(_conduct(console, name), name=f"set {name}")
                if time.monotonic() >= swept + LIST_SECONDS:
                    await record.sweep(console.store)
                    swept = time.monotonic()
                await asyncio.wait([change], timeout=LIST_SECONDS)
            except AwayError as error:
                log.warning("sets wait: %s", error)
                await asyncio.sleep(LOOK_SECONDS)


async def _conduct(console: Console, name: str) -> None:
    store = console.store
    while True:
        try:
            if (stored := await record.read_open(store, name)) is None:
                return
            found, revision = stored
            if found.end or await record.read_ended(store, name):
                await record.close(store, found)
                continue
            change = await record.next_change(store, name)
            locks = [await running.next_change(store, each.app) for each in found.present]
            if not await _advance(console, found, revision, change):
                await asyncio.wait([change, *locks], timeout=LOOK_SECONDS, return_when=asyncio.FIRST_COMPLETED)
        except AwayError as error:
            log.warning("the set %s waits: %s", name, error)
            await asyncio.sleep(LOOK_SECONDS)
        except Exception:
            log.exception("the set %s cannot go on", name)
            await asyncio.sleep(LIST_SECONDS)


async def _advance(console: Console, found: Set, revision: int, change: asyncio.Future[None]) -> bool:
    """Take one step for each present member, and return whether the next ones can follow at once."""
    if (mark := await recovery.restored(console)) and found.at < mark.at:
        return await _store(console, found, decide.restored(found, mark.backup or "without a name"), revision)
    after, seen, due = found, {}, []
    ahead = await members.hold_places(console, found)
    for member in found.present:
        seen[member.id] = await members.observe(console, found, member, ahead)
        if isinstance(step := decide.decide(after, member, seen[member.id]), Set):
            after = step
        else:
            due.append(member)
    deadline = time.monotonic() + LOOK_SECONDS
    try:
        # Only now, so that nothing starts after a failure. One by one, so that each plan sees the earlier starts.
        for member in due:
            # The set may have been stopped, or a member may have failed, meanwhile.
            if change.done() or (after != found and time.monotonic() > deadline):
                break
            if (step := decide.decide(after, member, seen[member.id])) is Effect.START:
                seen[member.id] = await members.start(console, found, member)
                step = decide.decide(after, member, seen[member.id])
            if step is Effect.STOP:
                await members.stop(console, found, member)
            after = step if isinstance(step, Set) else after
    except AwayError:  # a start that gets no answer must not hide the results of the others
        await _store(console, found, decide.moved_on(found, after, seen, time.time()), revision)
        raise
    return await _store(console, found, decide.moved_on(found, after, seen, time.time()), revision)


async def _store(console: Console, found: Set, after: Set, revision: int) -> bool:
    if after == found:
        return False
    if await record.save(console.store, after, revision):
        if after.end:
            audit.record(found.by, "set", f"ended with status {after.end['status']}", set=found.id)
        await members.leave_places(console, found, after)
    return True
