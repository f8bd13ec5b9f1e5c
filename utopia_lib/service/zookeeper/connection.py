"""Keep one session with ZooKeeper for asyncio. Only this module knows kazoo's threads.

After a broken connection, operations wait until it returns within the session's timeout. When the session has
expired, `lost` has the reason. Then the process must exit, because others may lead.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable, Sequence
from typing import Any, Literal

from kazoo import exceptions
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.protocol.states import KazooState
from kazoo.retry import KazooRetry
from kazoo.security import CREATOR_ALL_ACL

from utopia_lib.service.zookeeper import client
from utopia_lib.service.zookeeper.transactions import UnknownResultError, Write

log = logging.getLogger(__name__)

# Errors after a broken connection: the operation may have been done, or not.
BROKEN = (exceptions.ConnectionLoss, exceptions.OperationTimeoutError, exceptions.SessionMovedError)
_CONFLICTS = (exceptions.NodeExistsError, exceptions.NoNodeError, exceptions.BadVersionError)
Operation = tuple[Literal["create", "set", "delete", "check"], str, bytes]


class ConnectError(Exception):
    """ZooKeeper cannot be reached, or rejects us."""


class AccessError(Exception):
    """Our login may not use these nodes."""


class SessionLostError(Exception):
    """The session with ZooKeeper has expired."""


class Connection:
    """`hosts`: host:port with commas between. Times in seconds. `login`: digest, with all rights on its nodes.

    During a rotation, `login` has two passwords after the user. Then each of them has all rights on new nodes.
    `ca_file`: connect with TLS.
    `patience`: how long a broken connection may take to return; by default as long as the session lives.
    """

    def __init__(
        self,
        hosts: str,
        *,
        login: tuple[str, ...] | None = None,
        ca_file: str | None = None,
        session_timeout: float = 10.0,
        connect_timeout: float = 10.0,
        patience: float | None = None,
    ) -> None:
        self.hosts = hosts
        self.session_timeout = session_timeout
        self._longest_break = session_timeout if patience is None else patience
        self._connect_timeout = connect_timeout
        retry = KazooRetry(max_tries=-1, delay=0.1, backoff=2, max_jitter=0.1, max_delay=1.0)
        self._client: Any = client.create(
            hosts,
            ca_file,
            timeout=session_timeout,
            default_acl=CREATOR_ALL_ACL if login else None,
            auth_data=[("digest", f"{login[0]}:{password}") for password in login[1:]] if login else None,
            connection_retry=retry,
            logger=logging.getLogger("kazoo"),
        )
        self._loop = asyncio.get_running_loop()
        self._connected = asyncio.Event()
        self._patience: asyncio.TimerHandle | None = None
        self._closing = False
        self.answered_at = float("-inf")  # by the clock of the loop
        self._changes: dict[str, asyncio.Future[None]] = {}
        self.lost: asyncio.Future[str] = self._loop.create_future()  # why the session expired
        self.on_reconnect: list[
            Callable[[], None]
        ] = []  # called in the loop after a reconnect; all watches are lost then

    async def start(self) -> None:
        """Connect. Raise ConnectError."""
        self._client.add_listener(lambda state: self._soon(self._follow, state))
        try:
            await self._loop.run_in_executor(None, lambda: self._client.start(self._connect_timeout))
        except (KazooTimeoutError, exceptions.KazooException, OSError) as error:
            await self.stop()
            raise ConnectError(f"ZooKeeper at {self.hosts}: {error}") from error
        self._connected.set()

    async def stop(self) -> None:
        """End the session. Our ephemeral nodes disappear at once."""
        self._closing = True
        if self._patience:
            self._patience.cancel()
        await asyncio.to_thread(self._client.stop)
        await asyncio.to_thread(self._client.close)

    @property
    def connected(self) -> bool:
        """Return whether there is a connection now."""
        return self._connected.is_set()

    def _soon(self, callback: Callable[..., None], *arguments: Any) -> None:
        """Pass a call from kazoo's thread to the loop."""
        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(callback, *arguments)

    def _follow(self, state: str) -> None:
        for path in list(self._changes):  # their watches are lost
            self._announce(path)
        if self._closing:
            return
        if state == KazooState.CONNECTED:
            if self._patience:
                self._patience.cancel()
                self._patience = None
                log.info("ZooKeeper at %s is back", self.hosts)
            self._connected.set()
            for callback in self.on_reconnect:
                callback()
        elif state == KazooState.SUSPENDED:
            self._connected.clear()
            log.warning("ZooKeeper at %s went away; waiting %g s at most", self.hosts, self._longest_break)
            if self._patience is None:
                # The server counts from our last message, so our own count is never much shorter. Writes are fenced
                # for the time between.
                self._patience = self._loop.call_later(self._longest_break, self._lose, "ZooKeeper stayed away")
        else:
            self._connected.clear()
            self._lose("the session has expired")

    def _lose(self, reason: str) -> None:
        if not self.lost.done():
            self.lost.set_result(reason)

    async def _wait_connected(self) -> None:
        """Wait for a connection. Raise SessionLostError if there will be none."""
        if self.lost.done():
            raise SessionLostError(self.lost.result())
        if self._connected.is_set():
            return
        waiting: asyncio.Future[Any] = asyncio.ensure_future(self._connected.wait())
        either: set[asyncio.Future[Any]] = {waiting, self.lost}
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
        waiting.cancel()
        if self.lost.done():
            raise SessionLostError(self.lost.result())

    async def _result(self, asked: Any) -> Any:
        """Return the value of kazoo's IAsyncResult, or raise its error. Related errors become SessionLostError."""
        loop, future = self._loop, self._loop.create_future()

        def finish() -> None:
            self.answered_at = loop.time()
            if not future.done():
                if asked.exception is None:
                    future.set_result(asked.value)
                else:
                    future.set_exception(asked.exception)

        asked.rawlink(lambda _: self._soon(finish))
        try:
            return await future
        except (exceptions.SessionExpiredError, exceptions.ConnectionClosedError) as error:
            raise SessionLostError(str(error) or "the session has expired") from error
        except (exceptions.NoAuthError, exceptions.AuthFailedError) as error:
            raise AccessError("the login has no right to the nodes") from error

    async def _repeat(self, ask: Callable[[], Any]) -> Any:
        """Repeat an operation after a broken connection. Only for operations that can run twice."""
        while True:
            await self._wait_connected()
            try:
                return await self._result(ask())
            except BROKEN:
                await self._settle()

    async def _settle(self) -> None:
        """Wait for the new state, because kazoo may report the broken operation first."""
        self._connected.clear()
        await asyncio.sleep(0.05)
        if self._client.connected:
            self._connected.set()

    async def get(self, path: str) -> bytes | None:
        """Return the data of a node, or None if it does not exist."""
        found = await self.read(path)
        return found[0] if found else None

    async def read(self, path: str) -> tuple[bytes, int] | None:
        """Return the data of a node and its version, or None if it does not exist."""
        try:
            data, stat = await self._repeat(lambda: self._client.get_async(path))
        except exceptions.NoNodeError:
            return None
        return bytes(data), int(stat.version)

    async def _answered(self, path: str, ask: Callable[[], Any]) -> bool:
        """Send a write once. Return False if the connection broke: then the next read shows its effect, if any."""
        await self._wait_connected()
        try:
            await self._result(ask())
        except BROKEN:
            await self._settle()
            await self.sync(path)
            return False
        return True

    async def _creation(self, path: str) -> int | None:
        """Return the transaction that created a node. Its version cannot identify it: each new node has version 0."""
        stat = await self._repeat(lambda: self._client.exists_async(path))
        return None if stat is None else int(stat.czxid)

    async def create(self, path: str, data: bytes) -> bool:
        """Create a node. Return False if another client created it. Its data must be unique for that.

        Raise UnknownResultError.
        """
        try:
            while not await self._answered(path, lambda: self._client.create_async(path, data)):
                if (found := await self.get(path)) == data:
                    break
                if found is not None:
                    raise UnknownResultError
        except exceptions.NodeExistsError:  # perhaps by an earlier call that got no answer
            return await self.get(path) == data
        return True

    async def replace(self, path: str, data: bytes, version: int) -> bool:
        """Replace the data of a node. Return False if it is gone or has another version. Raise UnknownResultError."""
        creation = await self._creation(path)
        try:
            while not await self._answered(path, lambda: self._client.set_async(path, data, version)):
                if (found := await self.read(path)) == (data, version + 1):
                    break
                if found is None or found[1] != version or await self._creation(path) != creation:
                    raise UnknownResultError
        except exceptions.NoNodeError:
            return False
        except exceptions.BadVersionError:  # perhaps by an earlier call that got no answer
            return await self.read(path) == (data, version + 1)
        return True

    async def sync(self, path: str) -> None:
        """Wait until our member of ZooKeeper has all changes that others have already seen."""
        await self._repeat(lambda: self._client.sync_async(path))

    async def exists(self, path: str) -> bool:
        """Return whether a node exists."""
        return await self._repeat(lambda: self._client.exists_async(path)) is not None

    async def children(self, path: str, watch: Callable[[], None] | None = None) -> list[str]:
        """Return the names below a node; [] if it does not exist. `watch` is called in the loop at the next change of
        the children, or when the connection breaks.
        """
        watcher = None if watch is None else lambda _: self._soon(watch)
        try:
            return list(await self._repeat(lambda: self._client.get_children_async(path, watcher)))
        except exceptions.NoNodeError:
            return []

    async def next_change(self, path: str) -> asyncio.Future[None]:
        """Return what is done at the next change of a node, of its list of children, or of the connection.

        The node need not exist. All callers share one future, so wait with `asyncio.wait`, which does not cancel it.
        """
        if path in self._changes:
            return self._changes[path]
        change = self._changes[path] = self._loop.create_future()
        try:
            stat = await self._repeat(lambda: self._client.exists_async(path, self._node_changed))
            if stat is not None:
                with contextlib.suppress(exceptions.NoNodeError):  # the first watch reports that
                    await self._repeat(lambda: self._client.get_children_async(path, self._node_changed))
        except BaseException:
            self._announce(path)
            raise
        return change

    def _node_changed(self, event: Any) -> None:
        """Handle a watch. Runs in kazoo's thread."""
        self._soon(self._announce, event.path)

    def _announce(self, path: str) -> None:
        if change := self._changes.pop(path, None):
            change.set_result(None)

    async def ensure(self, path: str) -> None:
        """Create a node and its parents."""
        await self._repeat(lambda: self._client.ensure_path_async(path))

    async def create_ephemeral(self, prefix: str, data: bytes) -> str:
        """Create a node that disappears with the session. Its name gets a growing number. Raise kazoo's errors, also
        BROKEN: then the caller must check whether the node exists.
        """
        await self._wait_connected()
        made = self._client.create_async(prefix, data, ephemeral=True, sequence=True)
        return str(await self._result(made))

    async def delete(self, path: str) -> None:
        """Delete a node without children, if it exists. After a lost answer, a newer node of that name stays."""
        await self.sync(path)
        creation = await self._creation(path)
        with contextlib.suppress(exceptions.NoNodeError):
            while not await self._answered(path, lambda: self._client.delete_async(path)):
                if await self._creation(path) != creation:
                    return

    async def commit(self, writes: Sequence[Write]) -> bool:
        """Make all writes or none. Return False if a node is not as expected. Raise UnknownResultError.

        This is repeated after a broken connection, so one of the writes must be unable to succeed twice.
        """
        attempts = 0

        def send() -> Any:
            nonlocal attempts
            attempts += 1
            return self._send(writes)

        for result in await self._repeat(send):
            if isinstance(result, _CONFLICTS):
                if attempts > 1:
                    raise UnknownResultError
                return False
            if isinstance(result, exceptions.NoAuthError):
                raise AccessError("the login has no right to the nodes") from result
            if isinstance(result, Exception) and not isinstance(result, exceptions.RolledBackError):
                raise result
        return True

    async def transact(self, operations: Sequence[Operation]) -> list[Any]:
        """Run all operations in one transaction or none. Return the result of each, including kazoo's exceptions. Raise
        BROKEN errors: then it may have been done, or not.
        """
        await self._wait_connected()
        writes = [Write(kind, path, 0 if kind == "check" else -1, data) for kind, path, data in operations]
        try:
            return list(await self._result(self._send(writes)))
        except BROKEN:
            await self._settle()
            raise

    def _send(self, writes: Sequence[Write]) -> Any:
        transaction = self._client.transaction()
        for kind, path, version, data in writes:
            if kind == "create":
                transaction.create(path, data)
            elif kind == "set":
                transaction.set_data(path, data, version)
            elif kind == "delete":
                transaction.delete(path, version)
            else:
                transaction.check(path, version)
        return transaction.commit_async()
