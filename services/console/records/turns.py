"""Keep the clients that wait to deploy an application in the order of their arrival.

A client renews its place while it waits, so the place of a closed laptop expires. This is only an order: the lock is
in `running`.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable

from services.console.errors import Exit, unchanged
from services.console.records.documents import Json, key
from services.console.state.store import Store

SECONDS = 30.0  # for which a place lasts
MOST = 100
_FOLDER = "turns"
_LOOK_SECONDS = 1.0  # between checks, unless ZooKeeper reports a change. It reports no expiry
_LEAST_SECONDS = 0.05  # between checks, for each place ahead: every renewal wakes all who wait


async def hold(store: Store, app: str, ticket: str, by: str, now: float) -> list[str]:
    """Take the last place, or renew this ticket's. Return who is ahead. Raise ConsoleError if all places are taken."""
    name = f"{by}/{ticket}"  # no one can use another person's ticket

    def held(places: Json) -> Json:
        if name not in places and len(places) >= MOST:
            raise unchanged(
                f"{MOST} deployments of {app} are waiting already", 409, "try again later", status=Exit.IN_PROGRESS
            )
        is_fresh = places.get(name, 0) > now + SECONDS * 0.8  # clients may ask every second: spare most writes
        return places if is_fresh else {**places, name: now + SECONDS}

    return _ahead(await _change(store, app, now, held), name)


async def moved_up(store: Store, app: str, ticket: str, by: str, ahead: list[str], *, seconds: float) -> list[str]:
    """Return who is ahead as soon as that differs from `ahead`, or after `seconds`.

    This renews nothing: a client that has left meanwhile must not get a new place.
    """
    name, deadline = f"{by}/{ticket}", time.monotonic() + seconds
    while (began := time.monotonic()) < deadline:
        change = await store.next_change(f"{_FOLDER}/{key(app)}")
        places = await _change(store, app, time.time(), dict)
        if name not in places:
            break
        if (found := _ahead(places, name)) != ahead:
            return found
        await asyncio.wait([change], timeout=min(_LOOK_SECONDS, deadline - began))
        await asyncio.sleep(began + min(_LEAST_SECONDS * len(ahead), _LOOK_SECONDS) - time.monotonic())
    return ahead


def _ahead(places: Json, name: str) -> list[str]:
    names = list(places)
    return [each.rpartition("/")[0] for each in names[: names.index(name)]]


async def leave(store: Store, app: str, ticket: str, by: str, now: float) -> None:
    """Give up a place, if the ticket has one."""
    await _change(store, app, now, lambda places: {name: places[name] for name in places if name != f"{by}/{ticket}"})


async def _change(store: Store, app: str, now: float, change: Callable[[Json], Json]) -> Json:
    """Store and return the places: name -> the Unix time at which it expires."""
    path = f"{_FOLDER}/{key(app)}"
    while True:
        found = await store.get(path, newest=True)
        before = dict(found.document["places"]) if found else {}
        places = change({name: until for name, until in before.items() if until > now})
        document = {"places": list(places.items())}
        if places == before or await (
            store.replace(path, document, found.revision) if found else store.create(path, document)
        ):
            return places
