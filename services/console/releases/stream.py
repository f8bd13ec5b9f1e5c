"""Follow the events of a deployment, from any console, also after it has ended."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator
from dataclasses import dataclass, field

from services.console.errors import ConsoleError, Exit
from services.console.platform.context import Console
from services.console.records import history, journals, receipts, running, watches
from services.console.records.documents import Job, Journal, Json, load

SECONDS = 0.4  # between two checks, unless ZooKeeper reports a change


@dataclass(frozen=True, slots=True)
class Events:
    """What is known of a deployment now. `over`: the last event has its `end`."""

    release: int
    list: list[Json]
    over: bool
    job_id: str = field(default="", compare=False)


async def events(
    console: Console, app: str, release: int | None, after: int = 0, *, job_id: str = ""
) -> AsyncGenerator[Json, None]:
    """Yield the events with a number above `after`; the last one has `end`. Raise ConsoleError and AwayError.

    Without a release, follow the deployment in progress.
    Without `job_id`, follow the release's newest one at this time.
    """
    found = await known(console, app, release, job_id=job_id)  # first, so that nothing is watched for a wrong name
    store, changes = console.store, list[asyncio.Future[None]]()
    while True:
        for event in found.list:
            if event["n"] > after:
                yield event
                after = event["n"]
        if found.over:
            return
        if changes:
            await asyncio.wait(changes, timeout=SECONDS, return_when=asyncio.FIRST_COMPLETED)
        changes = [await running.next_change(store, app), await journals.next_change(store, app, found.release)]
        found = await known(console, app, found.release, job_id=found.job_id)


async def verdict(console: Console, app: str, release: int, after: int = 0) -> AsyncGenerator[Json, None]:
    """Yield the failure that a release's watch finds, then the verdict as `end`. Raise ConsoleError and AwayError."""
    async for watch, change in watches.follow(console.store, app, release):
        if watch.failure and not after:
            text = watch.failure["text"] + ("" if watch.stays else ", rolling back")
            after = 1
            yield {"n": 1, "at": round(watch.failure["at"] - watch.began, 1), "text": text, "lines": []}
        await asyncio.wait([change], timeout=SECONDS)
    record = await history.read(console.store, app, release)
    if record is None or record.verdict is None:
        what = f"release {release} of {app} was not watched"
        raise ConsoleError(what, status=Exit.INVALID, http=404, next_steps=("utopia releases",))
    end = record.verdict
    yield {"n": after + 1, "at": end["seconds"], "text": end["text"], "lines": [], "end": end}


async def known(console: Console, app: str, release: int | None, *, job_id: str = "") -> Events:
    """Return the events until now. Raise ConsoleError if there is no such deployment, and AwayError."""
    if job_id:
        if found := await of_job(console, app, job_id, release):
            return found
        what = f"the events of this deployment of {app} are not stored"
        raise ConsoleError(what, status=Exit.INVALID, http=404, next_steps=("utopia status", "utopia releases"))
    store = console.store
    job = await running.job_of(store, app)
    if release is None and job:
        release = job.release
    if job and job.beside and job.beside["release"] == release:
        job = load(Job, job.beside)
    journal = None if release is None else await journals.of_release(store, app, release)
    if job and job.release == release:
        return Events(job.release, journal.events if journal and journal.id == job.id else [], False, job.id)
    if release is None or journal is None:
        what = f"no deployment of {app} is in progress" if release is None else f"{app} has no release {release}"
        raise ConsoleError(what, status=Exit.INVALID, http=404)
    return _unlocked(release, journal)


async def of_job(console: Console, app: str, job_id: str, release: int | None = None) -> Events | None:
    """Return the events of one deployment until now, or None if it never started or is forgotten. Raise AwayError.

    `release`: where to look if it has no receipt, because it is old or an older console has started it.
    """
    store = console.store
    if not receipts.ID.fullmatch(job_id):
        return None
    receipt = await store.get(receipts.path(app, job_id), newest=True)
    release = receipt.document["release"] if receipt else release
    if release is None:
        return None
    is_active = job_id in receipts.holders(await store.get(receipts.lock_path(app)))
    journal = await journals.of_release(store, app, release)
    if journal is None or journal.id != job_id:
        receipt = await store.get(receipts.path(app, job_id))  # again: the journal may just have moved there
        journal = load(Journal, receipt.document["journal"]) if receipt and "journal" in receipt.document else None
    if is_active:  # the end follows when the next deployment can start
        return Events(release, journal.events if journal else [], False, job_id)
    return _unlocked(release, journal) if journal and journal.end is not None else None


def _unlocked(release: int, journal: Journal) -> Events:
    over = journal.end is not None
    return Events(release, [*journal.events, *([_last(journal)] if over else [])], over, journal.id)


def _last(journal: Journal) -> Json:
    end = journal.end or {}
    number = len(journal.events) + 1
    return {"n": number, "at": end["seconds"], "text": end["text"], "lines": [], "end": end}
