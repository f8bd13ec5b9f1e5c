"""Read and write this database's records in the failover store."""

from __future__ import annotations

import base64
import json
import ssl
from dataclasses import dataclass, field
from http.client import HTTPException, HTTPSConnection
from typing import Any

_SECONDS = 3.0


@dataclass(frozen=True)
class Access:
    """What the console gives each member. `ca`: in PEM format."""

    hosts: list[str]
    ca: str
    user: str
    namespace: str
    scope: str
    password: str = field(repr=False)


class Records(dict[str, str]):
    """The records by their keys."""

    def part(self, key: str, name: str) -> Any:
        """Return a field of a record, or None."""
        return json.loads(self.get(key) or "{}").get(name)


class Store:
    """Its methods raise OSError."""

    def __init__(self, access: Access) -> None:
        tls = ssl.create_default_context(cadata=access.ca)
        self._connections = [HTTPSConnection(host, timeout=_SECONDS, context=tls) for host in access.hosts]
        self._access, self._prefix, self._token = access, f"{access.namespace}/{access.scope}/", ""

    def read(self) -> Records:
        """Return all records, as a majority has them."""
        found = self._call("kv/range", {"key": _encoded(self._prefix), "range_end": _encoded(f"{self._prefix[:-1]}0")})
        pairs = ((_decoded(each["key"]), _decoded(each.get("value", ""))) for each in found.get("kvs", ()))
        return Records((key.removeprefix(self._prefix), value) for key, value in pairs)

    def put(self, key: str, value: str) -> None:
        """Write one record."""
        self._call("kv/put", {"key": _encoded(self._prefix + key), "value": _encoded(value)})

    def _call(self, method: str, body: dict[str, str]) -> Any:
        failure = ""
        for connection in tuple(self._connections):
            try:
                login = {"name": self._access.user, "password": self._access.password}
                self._token = self._token or self._post(connection, "auth/authenticate", login)["token"]
                return self._post(connection, method, body)
            except (OSError, HTTPException, ValueError) as error:
                connection.close()
                failure, self._token = f"{connection.host}: {error}", ""
                self._connections.append(self._connections.pop(0))  # a dead member delays only one call
        raise OSError(f"cannot use the failover store at {failure}")

    def _post(self, connection: HTTPSConnection, method: str, body: dict[str, str]) -> Any:
        connection.request("POST", f"/v3/{method}", json.dumps(body), {"Authorization": self._token})
        answer = connection.getresponse()
        text = answer.read()
        if answer.status != 200:
            raise OSError(f"status {answer.status} for {method}")
        return json.loads(text)


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _decoded(text: str) -> str:
    return base64.b64decode(text).decode(errors="replace")
