"""Connect kazoo's real client to the server in memory. Only its socket and its threads are replaced."""

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionClosedError, SessionExpiredError
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.protocol import serialization as requests
from kazoo.protocol.states import EventType, KeeperState, WatchedEvent

from simulation.runtime.loop import PROCESS

RETRY_SECONDS = 0.4


class Client(KazooClient):
    """It belongs to the process that creates it."""

    def __init__(self, server, *, timeout=10.0, **options):
        self.process, self.timeout, self.loop = PROCESS.get(), timeout, server.network.loop
        self._server, self._link, self._timer = server, None, None
        self._watches = {}  # an ordered set. kazoo's own sets are ordered by addresses
        self._heard = self._pinged = 0.0
        super().__init__(timeout=timeout, **options)
        self.handler.async_result = lambda: _Result(self)

    def start_async(self):
        self._connect()

    def start(self, timeout=15):
        self._connect()
        if not self.connected:
            self.stop()
            self.loop.blocked += timeout
            raise KazooTimeoutError("Connection time-out")

    def stop(self):
        self._timer.cancel()
        if self._link:
            self._link.up.send(self._server.handle, self._link, requests.CloseInstance)
        self._link = None
        self._session_callback(KeeperState.CLOSED)

    def hurry(self):
        """Exchange all messages at once, for a thread that waits."""
        if link := self._link:
            link.up.flush()
            link.down.flush()

    # What arrives from the server

    def answered(self, link, value):
        if link is not self._link:
            return
        self._heard = self.loop.now
        request, result, message = self._pending.popleft()
        if message:
            message.answered_at = self.loop.now
        if isinstance(value, Exception):
            result.set_exception(value)
            return
        if watcher := getattr(request, "watcher", None):
            kind = "children" if isinstance(request, requests.GetChildren) else "data"
            self._watches[kind, request.path, watcher] = None
        result.set(value)

    def notified(self, link, watch, event):
        if link is self._link:
            del self._watches[watch]
            self._wake(watch[2], WatchedEvent(event, self._state, watch[1]))

    def disconnected(self, link):
        if link is self._link:
            self._link = None
            self._session_callback(KeeperState.CONNECTING)
            self._next(RETRY_SECONDS, self._connect)

    # What kazoo's threads would do

    def _call(self, request, async_object):
        if self._link:
            self._link.up.send(self._server.handle, self._link, request)
            self._pending.append((request, async_object, self._link.announce(request, is_answer=False)))
        elif self._state == KeeperState.CONNECTING:
            self._queue.append((request, async_object))
        else:
            is_closed = self._state == KeeperState.CLOSED
            async_object.set_exception(ConnectionClosedError() if is_closed else SessionExpiredError())
            return False
        return None

    def _connect(self):
        self._session_callback(KeeperState.CONNECTING)
        self._next(RETRY_SECONDS, self._connect)
        if not self._server.accepts(self.process.host):
            return
        self._link = self._server.connect(self, self._session_id)
        if self._link is None:
            self._session_callback(KeeperState.EXPIRED_SESSION)
            return
        self._session_id, self._heard = self._link.session, self.loop.now
        self._session_callback(KeeperState.CONNECTED)
        while self._queue:
            self._call(*self._queue.popleft())
        self._beat()

    def _beat(self):
        """Ping after a third of the timeout without an answer, and give the connection up after two."""
        silence, third = self.loop.now - self._heard, self.timeout / 3
        if silence < third:
            self._next(third - silence, self._beat)
        elif self._pinged > self._heard:
            self.disconnected(self._link)
        else:
            self._pinged = self.loop.now
            self._call(requests.PingInstance, _Result(self))
            self._next(third, self._beat)

    def _next(self, seconds, action):
        if self._timer:
            self._timer.cancel()
        self._timer = self.loop.call_later(seconds, action, context=self.process.context)

    def _reset_watchers(self):
        watches, self._watches = self._watches, {}
        for _, _, watcher in watches:
            self._wake(watcher, WatchedEvent(EventType.NONE, self._state, None))

    def _wake(self, watcher, event):
        try:
            watcher(event)
        except Exception:  # as kazoo does. The story treats each logged traceback as a violation
            self.logger.exception("Exception in worker queue thread")


class _Result:
    """kazoo's IAsyncResult."""

    def __init__(self, client):
        self.value = self.exception = None
        self._client, self._is_ready, self._callbacks = client, False, []

    def set(self, value=None):
        self.value, self._is_ready = value, True
        while self._callbacks:
            self._callbacks.pop(0)(self)

    def set_exception(self, exception):
        self.exception = exception
        self.set()

    def rawlink(self, callback):
        if self._is_ready:
            callback(self)
        else:
            self._callbacks.append(callback)

    def get(self, timeout=None):
        """Return the value. A request that a fault delays times out, and may still be carried out."""
        for _ in range(20):  # `ensure_path` needs two requests for each level
            if self._is_ready:
                if self.exception:
                    raise self.exception
                return self.value
            self._client.hurry()
        self._client.loop.blocked += timeout
        raise KazooTimeoutError
