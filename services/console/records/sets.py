"""Keep sets in ZooKeeper. All functions raise AwayError.

A set is accepted when its document is in OPEN. Its requests are stored before, each alone, because files can be large.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping
from dataclasses import asdict, dataclass, replace

from services.console.records.actions import HasKind
from services.console.records.documents import Json, load
from services.console.state.store import Store

OPEN, _ENDED, _REQUESTS = "sets/open", "sets/ended", "sets/requests"
KEPT = 200  # ended sets, at least; and at most twice as many
ORPHAN_SECONDS = 120  # after which requests without a set are deleted

NOT_STARTED, RUNNING, WATCHED = "not started", "running", "watched"
DEPLOYED, REMOVED, UNCHANGED = GOOD = ("deployed", "removed", "unchanged")
FAILED, CONTINUES, UNKNOWN = "failed", "continues", "unknown"


@dataclass(frozen=True, slots=True, kw_only=True)
class Member(HasKind):
    """One release of a set. `id` is that of its job, and is chosen in advance, so it starts at most once.

    `after`: the places of the members that it waits for. None: it waits for all before it, and runs alone.
    `since`: when it got its turn. That is stored before its start, so a later leader knows which members to observe.
    """

    app: str
    do: str
    id: str
    user: str = ""  # of a database: the later member that needs it
    preview: str = ""
    ticket: str = ""  # its place among those who wait
    result: str = NOT_STARTED
    started: bool = False
    release: int = 0
    after: list[int] | None = None
    since: float = 0.0
    end: Json | None = None  # as in the set, if it did not succeed

    @property
    def is_over(self) -> bool:
        """Return whether it has its last result."""
        return self.result not in (NOT_STARTED, RUNNING, WATCHED)

    @property
    def has_turn(self) -> bool:
        """Return whether it may start, runs, or is watched."""
        return not self.is_over and bool(self.since or self.result != NOT_STARTED)

    @property
    def is_busy(self) -> bool:
        """Return whether it may start, or runs."""
        return self.has_turn and self.result != WATCHED

    @property
    def team(self) -> str:
        """Return its team."""
        return self.app.partition("/")[0]


@dataclass(frozen=True, slots=True, kw_only=True)
class Set:
    """Times are Unix seconds. `end` has the exit `status`, and an `error` unless a member's own end explains it."""

    id: str
    by: str
    at: float
    members: list[Member]
    source: str = ""  # the client's address, for the audit
    digest: str = ""  # of the request, to recognise its repetition
    wait: float = 0.0  # seconds for which each member waits for other deployments
    verdict: bool = False  # each member must pass its watch before those that wait for it start
    waiting: str = ""  # why a member that has its turn does not start
    stopped_by: str = ""
    end: Json | None = None
    may_restore: bool = False  # its author may set aside writes of a database
    password: str = ""  # the database that gets a new one. The other members are its users
    failure: Json | None = None  # of a member; it becomes the `end` when no other one is pending

    @property
    def is_renewing(self) -> bool:
        """Return whether a database has its new password. Then the set must go on, or users stay locked out."""
        return bool(self.password) and self.members[0].result in GOOD

    @property
    def is_halted(self) -> bool:
        """Return whether it starts nothing new."""
        return bool(self.failure) and not self.is_renewing

    @property
    def present(self) -> list[Member]:
        """Return the members that have their turn."""
        return [] if self.end else [each for each in self.members if each.has_turn]

    @property
    def pending(self) -> list[Member]:
        """Return the present members, and those that will have a turn."""
        return self.present if self.end or self.is_halted else [each for each in self.members if not each.is_over]

    def document(self) -> Json:
        """Return it for the API."""
        shown = ("app", "do", "id", "user", "result", "started", "release", "end")
        members = [{name: getattr(each, name) for name in shown} for each in self.members]
        own = {name: getattr(self, name) for name in ("id", "by", "at", "waiting", "stopped_by", "end")}
        return {**own, "members": members}


def _loaded(document: Json) -> Set:
    return load(Set, {**document, "members": [load(Member, each) for each in document["members"]]})


def _request_name(found: Set, member: Member) -> str:
    # A leader of 0.5.0 would plan a restore as a rollback. It does not find this name, and so ends the set.
    ending = "-restore" if member.kind.restores else ""
    return f"{int(found.at)}:{found.id}:{member.id}{ending}"


async def read_open(store: Store, name: str) -> tuple[Set, int] | None:
    """Return a set that the leader has not closed, and its revision."""
    found = await store.get(f"{OPEN}/{name}", newest=True)
    return (_loaded(found.document), found.revision) if found else None


async def read_ended(store: Store, name: str) -> Set | None:
    """Return a closed set."""
    found = await store.get(f"{_ENDED}/{name}")
    return _loaded(found.document) if found else None


async def read(store: Store, name: str) -> Set | None:
    """Return a set. The closed one counts, because a late repetition of its request can open it again."""
    found = await read_open(store, name)
    return await read_ended(store, name) or (found[0] if found else None)


async def unfinished(store: Store) -> list[Set]:
    """Return the sets that have not ended."""
    found = await asyncio.gather(*(read_open(store, name) for name in await store.names(OPEN)))
    return [each[0] for each in found if each and not each[0].end]


async def queued(store: Store) -> dict[str, str]:
    """Return each application that waits for its turn in a set, with the id of that set."""
    going_on = [each for each in await unfinished(store) if not each.stopped_by]
    return {one.app: each.id for each in going_on for one in each.pending if one.result == NOT_STARTED}


async def next_change(store: Store, name: str) -> asyncio.Future[None]:
    """Return what is done when an open set changes."""
    return await store.next_change(f"{OPEN}/{name}")


async def create(store: Store, new: Set, requests: Mapping[str, Json]) -> bool:
    """Store a set with the request for each member's id. Return False if the set's id is taken."""
    for member in new.members:
        await store.create(f"{_REQUESTS}/{_request_name(new, member)}", requests[member.id])
    return await store.create(f"{OPEN}/{new.id}", new)


async def request(store: Store, found: Set, member: Member) -> Json | None:
    """Return what `create` has stored for a member."""
    stored = await store.get(f"{_REQUESTS}/{_request_name(found, member)}")
    return stored.document if stored else None


async def save(store: Store, changed: Set, revision: int) -> bool:
    """Replace an open set. Return False if it has changed meanwhile."""
    return await store.replace(f"{OPEN}/{changed.id}", changed, revision)


async def stop(store: Store, name: str, by: str) -> None:
    """Ask the leader to stop the present members, and to start no other."""
    while found := await read_open(store, name):
        if found[0].end or found[0].stopped_by or await save(store, replace(found[0], stopped_by=by), found[1]):
            return


async def close(store: Store, ended: Set) -> None:
    """Keep only the report of a set, and delete the oldest reports."""
    await store.create(f"{_ENDED}/{ended.id}", {**asdict(ended), "closed": time.time()})
    for member in ended.members:
        await store.delete(f"{_REQUESTS}/{_request_name(ended, member)}")
    if len(names := await store.names(_ENDED)) > 2 * KEPT:
        ages = [(each.document["closed"], name) for name in names if (each := await store.get(f"{_ENDED}/{name}"))]
        for _, name in sorted(ages)[:-KEPT]:
            await store.delete(f"{_ENDED}/{name}")
    await store.delete(f"{OPEN}/{ended.id}")


async def sweep(store: Store) -> None:
    """Delete the requests of sets whose acceptance was interrupted."""
    names, active = await store.names(_REQUESTS), await store.names(OPEN)
    for name in names:
        at, owner, _ = name.split(":")
        if owner not in active and time.time() > int(at) + ORPHAN_SECONDS:
            await store.delete(f"{_REQUESTS}/{name}")
