"""Store single documents of a change. The console stores them all in one transaction."""

from dataclasses import replace

from services.console.records import history, receipts, running
from services.console.rollout.decide import ending
from services.console.rollout.machine import Machine


async def add_release(store, app, release):
    """Store the record of a release under the next free number, at least its own."""
    while not await store.create(history.path(app, release.release), release):
        release = replace(release, release=release.release + 1)


async def lock(store, job, *, beside=False):
    """Give a job the lock, or a place next to a canary. Return whether it got that."""
    writes = await running.locking(store, job, beside=beside)
    return bool(writes) and await store.commit(writes, proof=receipts.path(job.app, job.id))


async def machine_at(console, job, step, **fields):
    """Return the machine of a job whose journal is at this step."""
    machine = await Machine.begin(console, job)
    await machine.turn(lambda turn: turn.store(step=step, **fields), reads=False)
    return machine


async def end_change(console, job, result, document):
    """Store the end of a job, and record its result."""
    machine = await Machine.begin(console, job)
    await machine.turn(lambda turn: ending.end(turn, result, document, is_cut_short=True), reads=False)
    await machine.turn(ending.unlock)
