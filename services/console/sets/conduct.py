"""Advance all open sets. Only the leading console does, and it keeps nothing in memory."""

from __future__ import annotations

import asyncio
import logging
import time
from dataclasses import replace

from services.console import audit
from services.console.errors import AwayError
from services.console.platform import recovery
from services.console.platform.context import Console
from services.console.records import running
from services.console.records import sets as record
from services.console.records.sets import Set
from services.console.sets import members
from services.console.sets.decide import Effect, decide, is_renewing

log = logging.getLogger(__name__)

LIST_SECONDS = 30.0  # between checks for sets, unless ZooKeeper reports one
LOOK_SECONDS = 2.0  # between checks of one set, unless ZooKeeper reports a change of it or of its member's lock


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
            changes = [await record.next_change(store, name), await running.next_change(store, found.pending[0].app)]
            if not await _advance(console, found, revision):
                await asyncio.wait(changes, timeout=LOOK_SECONDS, return_when=asyncio.FIRST_COMPLETED)
        except AwayError as error:
            log.warning("the set %s waits: %s", name, error)
            await asyncio.sleep(LOOK_SECONDS)
        except Exception:
            log.exception("the set %s cannot go on", name)
            await asyncio.sleep(LIST_SECONDS)


async def _advance(console: Console, found: Set, revision: int) -> bool:
    """Take one step, and return whether the next one can follow at once."""
    after = decide(found, await members.observe(console, found))
    if after is Effect.START:
        after = decide(found, await members.start(console, found))
    if after is Effect.STOP:
        await members.stop(console, found)
    if isinstance(after, Effect) or after == found:
        return False
    if is_renewing(after) and not is_renewing(found):
        for user in after.pending:  # all are locked out now. One that does not start is tried again in its turn
            await members.start(console, replace(after, members=[user]))
    if await record.save(console.store, after, revision):
        if after.end:
            audit.record(found.by, "set", f"ended with status {after.end['status']}", set=found.id)
        await members.leave_places(console, found, after)
    return True
