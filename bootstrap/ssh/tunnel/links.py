"""Keep the links of one environment: open them on demand and after a loss, and close idle ones."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field

import paramiko

from bootstrap.base.errors import OperatorError
from bootstrap.ssh.connections import _LOGINS, _Unrecorded
from bootstrap.ssh.hosts import AT_ONCE, KEEP_OPEN
from bootstrap.ssh.tunnel.errors import NoWayError
from bootstrap.ssh.tunnel.link import Link
from bootstrap.ssh.tunnel.session import Session
from bootstrap.topology.model import Machine

_AGAIN_SECONDS = 1.0
_SLOW_SECONDS = 2.5  # callers wait only once for a login that takes this long to fail
_REMEMBERED_SECONDS = 30.0  # for that, and for a rejected key: hosts ban a caller that repeats one


@dataclass(frozen=True, slots=True)
class _Failure:
    error: OperatorError
    begun: float
    ended: float = field(default_factory=time.monotonic)

    @property
    def may_retry(self) -> bool:
        rejected = isinstance(self.error.__cause__, paramiko.AuthenticationException)
        return time.monotonic() - self.ended > (_REMEMBERED_SECONDS if rejected else _AGAIN_SECONDS)


class Links:
    """Links by the address of their node. Other threads than that of the event loop only read."""

    def __init__(self, env: str) -> None:
        self._connections = _Unrecorded(env)
        self._links: dict[str, Link] = {}
        self._failures: dict[str, _Failure] = {}
        self._opening: dict[str, asyncio.Task[None]] = {}
        self._places = asyncio.Semaphore(AT_ONCE)
        self._waiting, self._waited = 0, 0.0

    @property
    def round_trip(self) -> float:
        """Return the seconds to the farthest node and back."""
        return max((link.round_trip for link in list(self._links.values())), default=0.0)

    @property
    def waited(self) -> float:
        """Return when a caller last waited for a login."""
        return time.monotonic() if self._waiting else self._waited

    @property
    def is_busy(self) -> bool:
        """Return whether another login would have to queue."""
        return len(self._opening) >= AT_ONCE

    def has(self, address: str) -> bool:
        """Return whether a node has an open link."""
        return address in self._links and self._links[address].is_open

    def trouble(self, address: str) -> OperatorError | None:
        """Return why a node's link does not work, or None if it does or was never needed."""
        if failure := self._failures.get(address):
            return failure.error
        link = self._links.get(address)
        return link.loss if link and (link.is_stalled or not link.is_open) else None

    async def to(self, address: str, node: str, find: Callable[[], Machine]) -> Link:
        """Return the link to a node. Raise NoWayError."""
        if self.has(address):
            return self._links[address]
        last = self._recent_failure(address, node)
        if address not in self._opening and (last is None or last.may_retry):
            self._opening[address] = asyncio.create_task(self._open(address, find))
        if address in self._opening and (last is None or last.ended - last.begun < _SLOW_SECONDS):
            self._waiting += 1
            try:
                await asyncio.shield(self._opening[address])
            finally:
                self._waited, self._waiting = time.monotonic(), self._waiting - 1
        if address in self._failures:
            raise NoWayError(self._failures[address].error)
        return self._links[address]

    def close(self) -> None:
        """Close all links, and the connections to jump hosts."""
        for opening in self._opening.values():
            opening.add_done_callback(lambda _: self.close())
        for link in self._links.values():
            link.close()
        self._connections.close()

    def _recent_failure(self, address: str, node: str) -> _Failure | None:
        last = self._failures.get(address)
        if last is None or _LOGINS.get((self._connections.env, node), 0.0) > last.begun:
            return None
        return last if time.monotonic() - last.ended < _REMEMBERED_SECONDS else None

    async def _open(self, address: str, find: Callable[[], Machine]) -> None:
        session: Future[Session] = Future()

        def log_in() -> None:
            try:
                session.set_result(Session(self._connections, find()))
            except Exception as error:
                session.set_exception(error)

        async with self._places:
            begun = time.monotonic()
            threading.Thread(target=log_in, name="tunnel", daemon=True).start()  # a pool would delay the exit
            try:
                self._links[address] = Link(await asyncio.wrap_future(session))
                self._failures.pop(address, None)
            except OperatorError as error:
                self._failures[address] = _Failure(error, begun)
            finally:
                del self._opening[address]
        self._close_idle()

    def _close_idle(self) -> None:
        before = time.monotonic() - _AGAIN_SECONDS
        idle = sorted((link.used, key) for key, link in self._links.items() if link.is_idle and link.used < before)
        for _, address in idle[: max(0, len(self._links) - KEEP_OPEN)]:
            self._links.pop(address).close()
