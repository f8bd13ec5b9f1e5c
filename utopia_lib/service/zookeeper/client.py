"""Create kazoo's clients, with or without TLS."""

from __future__ import annotations

import logging
import time
from collections.abc import Sequence
from typing import Any

from kazoo.client import KazooClient
from kazoo.handlers.threading import SequentialThreadingHandler
from kazoo.protocol.states import KazooState

log = logging.getLogger(__name__)

# An attempt to connect gets the session's time, divided by the number of servers. A server that has just started may
# never answer an attempt. With one server, the session would then end, so it gets as many attempts as three servers.
ATTEMPTS = 3
AFRESH_AFTER = 1.5  # session timeouts without a connection. A leader has given up by then


class _Handler(SequentialThreadingHandler):  # type: ignore[misc]  # kazoo has no types
    """Also finds answers that TLS has read already. One record can contain several; the socket is silent then."""

    def select(self, reading: Sequence[Any], writing: Sequence[Any], errors: Sequence[Any], timeout: float) -> Any:
        """Return the sockets that are ready, as `select.select` does."""
        if waiting := [each for each in reading if hasattr(each, "pending") and each.pending()]:
            return waiting, [], []
        return super().select(reading, writing, errors, timeout)

    def create_connection(self, *, timeout: float, **more: Any) -> Any:
        """Return a socket. kazoo would give one dead server the session's whole time, and so lose the session."""
        return super().create_connection(timeout=timeout / ATTEMPTS, **more)


class _Client(KazooClient):  # type: ignore[misc]  # kazoo has no types
    """Also joins an ensemble that has lost its data, or was restored from a backup.

    A server closes the connection of a client that has seen a later transaction, as it does while it has no quorum.
    kazoo would repeat its request forever. Without the number, it gets its session back or learns that it has expired.
    """

    def __init__(self, *, timeout: float, **more: Any) -> None:
        self._afresh_after = AFRESH_AFTER * timeout
        self._away_since: float | None = None
        self._seen = 0
        super().__init__(timeout=timeout, **more)
        self.add_listener(self._note_state)

    @property
    def last_zxid(self) -> int:
        """Return the last transaction that this client has seen. kazoo sends it with each attempt to connect."""
        since = self._away_since
        if self._seen and since is not None and time.monotonic() - since > self._afresh_after:
            log.warning("no server of ZooKeeper has accepted us for %g s: older data will do", self._afresh_after)
            self._seen = 0
        return self._seen

    @last_zxid.setter
    def last_zxid(self, zxid: int) -> None:
        self._seen = zxid

    def _note_state(self, state: str) -> None:
        self._away_since = time.monotonic() if state == KazooState.SUSPENDED else None


def create(hosts: str, ca_file: str | None, *, timeout: float = 10.0, **more: Any) -> KazooClient:
    """Return a client that is not connected yet. `ca_file`: use TLS, and verify the servers with this CA."""
    servers = hosts.split(",")
    if len(servers) == 1:
        servers *= ATTEMPTS
    secure = {"use_ssl": True, "ca": ca_file, "check_hostname": True} if ca_file else {}
    return _Client(hosts=servers, timeout=timeout, handler=_Handler(), **secure, **more)
