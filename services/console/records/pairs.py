"""Read and change what the failover store has about a database with a standby. See ../standby/README.md.

Its team can write anything there, which harms only that database. Members are named without their team.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, fields
from secrets import token_hex

import orjson

from services.console.errors import AwayError
from services.console.platform.context import Console
from services.console.records.documents import Json, key
from utopia_lib.http.asynchronous import RequestError
from utopia_lib.service import failover_store
from utopia_lib.service.failover_store import FailoverStore, encoded

_SERVICE = "The failover store"
_LOGINS = "standby"  # in ZooKeeper. The scheduler never returns a secret, and an emptied store needs it again
_NOBODY = "-"


@dataclass(frozen=True, slots=True, kw_only=True)
class State:
    """What a member says of itself. services/database/pair/member.py writes it."""

    id: str = ""  # of the pair that its folder belongs to
    offer: str = ""  # the id for a new pair with its data
    led: int = 0  # the last timeline that it has begun
    has_data: bool = True
    has_more: bool = True  # it has set folders aside, which may have the only copy of some rows
    waits: bool = False  # its folder is not of the present pair, so it runs no server
    leaving: bool = False  # `database use` waits until it is alone


@dataclass(frozen=True, slots=True)
class Records:
    """All records at one moment."""

    texts: Mapping[str, str]

    @property
    def id(self) -> str:
        """Return the id of the pair, or an empty text if no member may start."""
        return str(self._read("pair").get("id") or "")

    @property
    def is_alone(self) -> bool:
        """Return whether the twin has left, so that the first member may change its folder."""
        return bool(self._read("pair").get("alone"))

    @property
    def leader(self) -> str:
        """Return the member that has the lock now."""
        return self.texts.get("leader", "")

    @property
    def holder(self) -> str:
        """Return the last primary. It has each confirmed row."""
        return str(self._read("sync").get("leader") or "")

    @property
    def standby(self) -> str:
        """Return the synchronous standby, which has them too."""
        return str(self._read("sync").get("sync_standby") or "")

    def state(self, member: str) -> State | None:
        """Return what a member has said last."""
        given = self._read(f"states/{member}")
        own = {
            each.name: given[each.name] for each in fields(State) if type(given.get(each.name)) is type(each.default)
        }
        return State(**own) if own.get("offer") else None

    def _read(self, name: str) -> Json:
        with contextlib.suppress(ValueError):
            if isinstance(found := orjson.loads(self.texts.get(name, "")), dict):
                return found
        return {}


async def read(console: Console, app: str) -> Records:
    """Return the records of TEAM/NAME. Raise AwayError."""
    with _using(console) as store:
        return Records(await store.records(app))


async def change(console: Console, app: str, seen: Records, changes: Mapping[str, Json | None]) -> bool:
    """Write all of these records, and delete those that are None. Raise AwayError.

    Return False, and change nothing, if the pair or its primary is no longer as `seen`.
    """
    prefix = failover_store.prefix(app)
    compare = [
        {"key": encoded(prefix + name), "target": "VALUE", "value": encoded(seen.texts[name])}
        if name in seen.texts
        else {"key": encoded(prefix + name), "target": "CREATE", "create_revision": "0"}
        for name in ("pair", "sync", "leader")
    ]
    steps = [
        {"request_delete_range": {"key": encoded(prefix + name)}}
        if value is None
        else {"request_put": {"key": encoded(prefix + name), "value": encoded(orjson.dumps(value).decode())}}
        for name, value in changes.items()
    ]
    with _using(console) as store:
        return bool((await store.call("kv/txn", {"compare": compare, "success": steps})).get("succeeded"))


async def switch(console: Console, app: str, seen: Records) -> bool:
    """Ask Patroni to make the synchronous standby the primary. Otherwise the same as `change`."""
    return await change(console, app, seen, {"failover": {"leader": seen.leader, "member": seen.standby}})


async def grant(console: Console, app: str, seen: Records) -> None:
    """Let the members log in. Raise AwayError."""
    if "sync" not in seen.texts:  # without this record, Patroni would promote any copy
        await change(console, app, seen, {"sync": {"leader": _NOBODY}})
    secret = await password(console, app)
    with _using(console) as store:
        await store.grant(app, secret)
    if "pair" not in seen.texts and "pair" not in (now := await read(console, app)).texts:
        await change(console, app, now, {"pair": {"id": ""}})


async def revoke(console: Console, app: str) -> None:
    """Delete the login and the records. The password stays, because a rollback needs it. Raise AwayError."""
    with _using(console) as store:
        await store.revoke(app)


async def password(console: Console, app: str) -> str:
    """Return the password of TEAM/NAME at the store. Raise AwayError."""
    while (found := await console.store.get(path := f"{_LOGINS}/{key(app)}", newest=True)) is None:
        await console.store.create(path, {"password": token_hex(16)})
    return str(found.document["password"])


async def with_password(console: Console) -> list[str]:
    """Return the databases that have ever had a standby. Raise AwayError."""
    return [name.replace(":", "/") for name in await console.store.names(_LOGINS)]


@contextlib.contextmanager
def _using(console: Console) -> Iterator[FailoverStore]:
    if console.failover is None:
        raise AwayError(_SERVICE, "no node has the role failover-store")
    try:
        yield console.failover
    except RequestError as error:
        raise AwayError(_SERVICE, str(error)) from error
