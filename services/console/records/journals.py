"""Keep the journal of each deployment in ZooKeeper, and read its events as a stream."""

from __future__ import annotations

import asyncio
from typing import NamedTuple

from services.console.records.documents import Job, Journal, key, load
from services.console.state.store import Store


class Kept(NamedTuple):
    """A journal and its revision."""

    value: Journal
    revision: int


class ReplacedError(Exception):
    """Another console has changed the journal. It leads now."""


def _path(app: str, release: int) -> str:
    return f"apps/{key(app)}/events/{release}"


async def read(store: Store, job: Job) -> Kept | None:
    """Return the journal of a deployment, or None if it has none yet."""
    found = await store.get(_path(job.app, job.release))
    if found is None or found.document["id"] != job.id:
        return None
    return Kept(load(Journal, found.document), found.revision)


async def of_release(store: Store, app: str, release: int) -> Journal | None:
    """Return the journal of the newest deployment of a release."""
    found = await store.get(_path(app, release))
    return None if found is None else load(Journal, found.document)


async def next_change(store: Store, app: str, release: int) -> asyncio.Future[None]:
    """Return what is done when the journal of a release changes."""
    return await store.next_change(_path(app, release))


async def begin(store: Store, job: Job, journal: Journal) -> Kept:
    """Store the first journal of a deployment. Raise ReplacedError."""
    path = _path(job.app, job.release)
    if not await store.create(path, journal):  # `scale` and `restart` replace the journal of their release
        found = await store.get(path)
        if found is None or not await store.replace(path, journal, found.revision):
            raise ReplacedError
        return Kept(journal, found.revision + 1)
    return Kept(journal, 0)


async def save(store: Store, job: Job, journal: Journal, revision: int) -> Kept:
    """Replace the journal. Raise ReplacedError."""
    if not await store.replace(_path(job.app, job.release), journal, revision):
        raise ReplacedError
    return Kept(journal, revision + 1)
