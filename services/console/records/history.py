"""Keep the records of an application's releases in ZooKeeper."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from services.console.records import receipts
from services.console.records.documents import LIVE, NOT_STARTED, Release, key, load
from services.console.state.store import Store

KEPT = 100


def _folder(app: str) -> str:
    return f"apps/{key(app)}/releases"


def path(app: str, release: int) -> str:
    """Return the path of a release's record."""
    return f"{_folder(app)}/{release}"


async def apps(store: Store) -> list[str]:
    """Return TEAM/NAME of all applications that may have records, also the removed ones."""
    return [name.replace(":", "/") for name in await store.names("apps")]


async def numbers(store: Store, app: str) -> list[int]:
    """Return the numbers of all releases, the newest first."""
    return sorted((int(name) for name in await store.names(_folder(app))), reverse=True)


async def read(store: Store, app: str, release: int, *, newest: bool = False) -> Release | None:
    """Return one release. `newest`: also if another console has just stored it."""
    found = await store.get(path(app, release), newest=newest)
    return None if found is None else load(Release, found.document)


async def shown(store: Store, app: str, releases: Iterable[Release]) -> list[Release]:
    """Return the records for people. Up to 0.4.0, a console could store a record and never take the lock."""
    return [replace(each, result=NOT_STARTED) if await _never_locked(store, app, each) else each for each in releases]


async def _never_locked(store: Store, app: str, record: Release) -> bool:
    if record.result or record.version or record.id in receipts.holders(await store.get(receipts.lock_path(app))):
        return False
    return await read(store, app, record.release) == record  # it may just have ended


async def latest(store: Store, app: str, most: int = KEPT) -> list[Release]:
    """Return the newest releases, the newest first."""
    found = await asyncio.gather(*(read(store, app, number) for number in (await numbers(store, app))[:most]))
    return [release for release in found if release]


async def change(store: Store, app: str, release: int, **fields: Any) -> None:
    """Change fields of a release, if it exists."""
    while found := await store.get(path(app, release)):
        if await store.replace(path(app, release), {**found.document, **fields}, found.revision):
            return


async def prune(store: Store, app: str) -> None:
    """Delete the oldest records and their events. The last good release stays, and with it its image."""
    found = await numbers(store, app)
    if len(found) <= KEPT:
        return
    for number in found:
        release = await read(store, app, number)
        if release and release.result == LIVE:
            found = [number, *(other for other in found if other != number)]
            break
    for number in found[KEPT:]:
        await store.delete(f"apps/{key(app)}/events/{number}")  # first: only the record leads the next attempt here
        await store.delete(path(app, number))
