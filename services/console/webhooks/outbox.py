"""Keep messages in ZooKeeper until they are delivered, so the next leader sends them. All functions raise AwayError."""

from __future__ import annotations

from dataclasses import dataclass

from services.console.platform.context import Console
from services.console.records.documents import Json, load
from services.console.state.store import Store
from services.console.webhooks import hooks

FOLDER = "outbox"  # flat, so that one request finds the work for all teams
MOST_WAITING = 100  # for each team


@dataclass(frozen=True, slots=True)
class Message:
    """`began`: the start of what it is about, in Unix seconds."""

    body: Json
    began: float


async def add(console: Console, body: Json, began: float) -> None:
    """Store a message if its team has a webhook. This calls no receiver. A message that waits is not added twice."""
    store, team = console.store, body["team"]
    if not console.settings.webhooks or (hook := await hooks.read(store, team)) is None:
        return
    names = (await waiting(store)).get(team, [])
    if any(name.endswith(body["id"]) for name in names):
        return
    await store.create(f"{FOLDER}/{team}:{body['at'] * 1000:015.0f}:{body['id']}", Message(body, began))
    for name in names[: max(0, len(names) + 1 - MOST_WAITING)]:
        if oldest := await read(store, name):
            await hooks.note(store, hook, oldest.body, f"more than {MOST_WAITING} messages waited", dropped=True)
        await remove(store, name)


async def waiting(store: Store) -> dict[str, list[str]]:
    """Return team -> the names of its messages, the oldest first."""
    found: dict[str, list[str]] = {}
    for name in await store.names(FOLDER):
        found.setdefault(name.partition(":")[0], []).append(name)
    return found


async def read(store: Store, name: str) -> Message | None:
    """Return a message, or None if it is gone."""
    found = await store.get(f"{FOLDER}/{name}")
    return None if found is None else load(Message, found.document)


async def remove(store: Store, name: str) -> None:
    """Delete a message."""
    await store.delete(f"{FOLDER}/{name}")
