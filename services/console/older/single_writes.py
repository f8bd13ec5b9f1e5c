"""Store the record, the journal and the lock of a release one by one. Today, one transaction stores them all."""

from __future__ import annotations

from dataclasses import replace

from services.console.platform.context import Console
from services.console.records import history, journals, receipts, running
from services.console.records.documents import Job, Release
from services.console.records.spec import Spec
from services.console.releases.first_journal import first_journal
from services.console.state.store import Store


async def create(store: Store, app: str, release: Release) -> Release:
    """Store a new release under the next free number, at least its own, and return it with this number."""
    number = release.release
    while not await store.create(history.path(app, number), made := replace(release, release=number)):
        number += 1
    return made


async def forget(store: Store, app: str, release: int) -> None:
    """Delete the record of a release that was never started."""
    await store.delete(history.path(app, release))


async def prepare(console: Console, job: Job, new: Spec | None) -> None:
    """Make the command the first step, if it is due. Call this before the job is stored: no leader can skip it then."""
    if first := first_journal(job, new):
        await journals.begin(console.store, job, first)


async def start(store: Store, job: Job) -> bool:
    """Lock the application for this deployment. The leader does the rest. Return False if another one is first."""
    return await _start(store, job, beside=False)


async def start_beside(store: Store, job: Job) -> bool:
    """Add a job that scales to the lock of a canary. Return False if that admits none now."""
    return await _start(store, job, beside=True)


async def _start(store: Store, job: Job, *, beside: bool) -> bool:
    while writes := await running.locking(store, job, beside=beside):
        if await store.commit(writes, proof=receipts.path(job.app, job.id)):
            return True
    return await running.job_of(store, job.app) == job
