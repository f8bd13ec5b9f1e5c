"""Keep the records of an application's releases in ZooKeeper."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

from services.console.records.documents import LIVE, Release, key, load
from services.console.state.store import Store

KEPT = 100


def _folder(app: str) -> str:
    return f"apps/{key(app)}/releases"


async def apps(store: Store) -> list[str]:
    """Return TEAM/NAME of all applications that may have records, also the removed ones."""
    return [name.replace(":", "/") for name in await store.names("apps")]


async def numbers(store: Store, app: str) -> list[int]:
    """Return the numbers of all releases, the newest first."""
    return sorted((int(name) for name in await store.names(_folder(app))), reverse=True)


async def read(store: Store, app: str, release: int, *, newest: bool = False) -> Release | None:
    """Return one release. `newest`: also if another console has just stored it."""
    found = await store.get(f"{_folder(app)}/{release}", newest=newest)
    return None if found is None else load(Release, found.document)


async def latest(store: Store, app: str, most: int = KEPT) -> list[Release]:
    """Return the newest releases, the newest first."""
    found = await asyncio.gather(*(read(store, app, number) for number in (await numbers(store, app))[:most]))
    return [release for release in found if release]


async def create(store: Store, app: str, release: Release) -> Release:
    """Store a new release under the next free number, at least its own, and return it with this number."""
    number = release.release
    while not await store.create(f"{_folder(app)}/{number}", made := replace(release, release=number)):
        number += 1
    return made


async def change(store: Store, app: str, release: int, **fields: Any) -> None:
    """Change fields of a release, if it exists."""
    path = f"{_folder(app)}/{release}"
    while found := await store.get(path):
        if await store.replace(path, {**found.document, **fields}, found.revision):
            return


async def forget(store: Store, app: str, release: int) -> None:
    """Delete the record of a release that was never started."""
    await store.delete(f"{_folder(app)}/{release}")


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
        await store.delete(f"{_folder(app)}/{number}")
        await store.delete(f"apps/{key(app)}/events/{number}")
