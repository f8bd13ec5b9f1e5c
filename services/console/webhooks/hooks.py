"""Keep each team's webhook in ZooKeeper, with the last results of its deliveries. All functions raise AwayError."""

from __future__ import annotations

import time
from dataclasses import dataclass, field

from services.console.records.documents import Json, load
from services.console.state.store import Store

FOLDER = "webhooks"


@dataclass(frozen=True, slots=True, kw_only=True)
class Hook:
    """Times are Unix seconds. `since`: when the team got a webhook; a new address does not change it."""

    url: str = field(repr=False)
    by: str
    at: float
    since: float
    delivered: float | None = None
    failure: Json | None = None  # at, reason, text, dropped


async def teams(store: Store) -> list[str]:
    """Return the teams that have a webhook."""
    return await store.names(FOLDER)


async def read(store: Store, team: str) -> Hook | None:
    """Return the webhook of a team."""
    found = await store.get(f"{FOLDER}/{team}", newest=True)
    return None if found is None else load(Hook, found.document)


async def save(store: Store, team: str, url: str, by: str) -> Hook:
    """Set or replace the address. The results of the former one are forgotten."""
    path, now = f"{FOLDER}/{team}", time.time()
    while True:
        found = await store.get(path, newest=True)
        hook = Hook(url=url, by=by, at=now, since=found.document["since"] if found else now)
        if await (store.replace(path, hook, found.revision) if found else store.create(path, hook)):
            return hook


async def remove(store: Store, team: str) -> None:
    """Delete the webhook of a team."""
    await store.delete(f"{FOLDER}/{team}")


async def note(store: Store, hook: Hook, body: Json, reason: str = "", *, dropped: bool = False) -> None:
    """Record a delivery, or the `reason` of a failure, unless the team has replaced this webhook."""
    path, now = f"{FOLDER}/{body['team']}", time.time()
    failure = {"at": now, "reason": reason, "text": body["text"], "dropped": dropped}
    change = {"failure": failure} if reason else {"delivered": now}
    while (found := await store.get(path)) and found.document["at"] == hook.at:
        if await store.replace(path, {**found.document, **change}, found.revision):
            return
