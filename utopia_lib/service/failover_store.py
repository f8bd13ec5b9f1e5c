"""Use the store in which Patroni elects the primaries of databases. services/failover/README.md describes it.

A database is named TEAM/NAME. Each call is safe to repeat, and raises RequestError if no member has a majority.
"""

from __future__ import annotations

import base64
import hashlib
import re
import ssl
from collections.abc import Mapping, Sequence
from typing import Any

from utopia_lib.http import asynchronous as http

NAMESPACE = "/databases"  # Patroni's setting of that name
_SECONDS = 5.0  # for each member
_DATABASE = re.compile(r"[a-z0-9-]+(/[a-z0-9-]+)*")


def user(database: str) -> str:
    """Return the user of a database. Raise ValueError for a name that could lead into the records of another."""
    if not _DATABASE.fullmatch(database):
        raise ValueError(f"not the name of a database: {database!r}")
    return database.replace("/", ".")


def scope(database: str) -> str:
    """Return Patroni's setting of that name."""
    return user(database)


def prefix(database: str) -> str:
    """Return the start of each key that the database's login can use."""
    return f"{NAMESPACE}/{scope(database)}/"


def digest(text: str) -> str:
    """Return the hash of a password or token. Passwords are generated, so a fast hash is enough."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()


def token(name: str, password: str) -> str:
    """Return what a user sends after its login. It is valid at every member, as long as the password is."""
    return f"{name}:{digest(password)}"


def login_key(name: str) -> str:
    """Return the key that has the digest of a user's token."""
    return f"/logins/{name}"


def encoded(text: str) -> str:
    """Return a key or a value as etcd's JSON has it."""
    return base64.b64encode(text.encode()).decode()


def below(start: str) -> dict[str, str]:
    """Return the range of all keys below a prefix that ends with a slash."""
    return {"key": encoded(start), "range_end": encoded(f"{start[:-1]}0")}


class FailoverStore:
    """The platform's client. `login`: user and password."""

    def __init__(self, urls: Sequence[str], login: tuple[str, str], tls: ssl.SSLContext | bool) -> None:
        self._urls, self._headers = list(urls), http.login(*login)
        self._client = http.Client(limits=http.Limits(_SECONDS), tls=tls)

    async def __aenter__(self) -> FailoverStore:
        return self

    async def __aexit__(self, *_error: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close all connections."""
        await self._client.close()

    async def grant(self, database: str, password: str) -> None:
        """Let this password, and no earlier one, read and write the records of the database."""
        name = user(database)
        await self.call("kv/put", {"key": encoded(login_key(name)), "value": encoded(digest(token(name, password)))})

    async def revoke(self, database: str) -> None:
        """Delete the login and the records of the database."""
        ranges = ({"key": encoded(login_key(user(database)))}, below(prefix(database)))
        await self.call("kv/txn", {"success": [{"request_delete_range": each} for each in ranges]})

    async def records(self, database: str) -> dict[str, str]:
        """Return the records by their keys without the prefix, such as `leader`. The team can write anything there."""
        found = (await self.call("kv/range", below(prefix(database)))).get("kvs", ())
        return {_text(each["key"]).removeprefix(prefix(database)): _text(each.get("value", "")) for each in found}

    async def put(self, database: str, key: str, value: str) -> None:
        """Write one record."""
        await self.call("kv/put", {"key": encoded(prefix(database) + key), "value": encoded(value)})

    async def delete(self, database: str, key: str) -> None:
        """Delete one record, if it exists."""
        await self.call("kv/deleterange", {"key": encoded(prefix(database) + key)})

    async def call(self, method: str, body: Mapping[str, Any]) -> Any:
        """Return the answer of the first member that accepts a call of etcd's API."""
        failure = http.RequestError(http.Fault.ADDRESS, "the store has no members")
        for url in tuple(self._urls):
            try:
                options: dict[str, Any] = {"json": body, "headers": self._headers}
                return (await self._client.request("POST", f"{url}/v3/{method}", check=True, **options)).json()
            except http.RequestError as error:
                failure = error
                self._urls.remove(url)  # a frozen member delays only one call
                self._urls.append(url)
        raise failure


def _text(field: str) -> str:
    return base64.b64decode(field).decode(errors="replace")
