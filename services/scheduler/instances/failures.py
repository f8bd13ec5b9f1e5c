"""Keep the last failure of each application: `lastTaskFailure` of the API. Also count its exits with status 0."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Collection, Mapping
from typing import Any, Protocol

from services.scheduler import clock
from services.scheduler.instances.instance import Instance

Json = Mapping[str, Any]
_CRASHED = ("TASK_FAILED", "TASK_ERROR", "TASK_KILLED")  # other states mean a lost host
EXIT_SECONDS = 900  # three times the longest usual delay between two starts


class Store(Protocol):
    """Stores failures."""

    async def save_failure(self, app_id: str, document: Mapping[str, Any]) -> None:
        """Replace the application's last failure."""


class Failures:
    """Changes are in memory at once; `flush` stores them."""

    def __init__(self, store: Store, stored: Mapping[str, Json] | None = None) -> None:
        self._store = store
        self._failures: dict[str, Json] = dict(stored or {})
        self._unsaved: dict[str, Json] = {}
        self._listeners: list[Callable[[str], None]] = []
        self.crashes: Counter[str] = Counter()  # by application, since this scheduler leads
        self._exits: dict[str, tuple[str, deque[str]]] = {}  # a configuration and its times; only in memory

    def of(self, app_id: str) -> Json | None:
        """Return the document for the API."""
        return self._failures.get(app_id)

    def listen(self, listener: Callable[[str], None]) -> None:
        """Call `listener` with the id of each application that has a new failure."""
        self._listeners.append(listener)

    def record(self, instance: Instance, state: str, message: str) -> None:
        """Record a task that ended although no one killed it."""
        document = {
            "appId": instance.app_id,
            "host": instance.hostname,
            "message": message,
            "slaveId": instance.agent_id,
            "state": state,
            "taskId": instance.task_id,
            "timestamp": clock.now(),
            "version": instance.version,
        }
        self._failures[instance.app_id] = self._unsaved[instance.app_id] = document
        self.crashes[instance.app_id] += state in _CRASHED
        for listener in self._listeners:
            listener(instance.app_id)

    def record_exit(self, app_id: str, configuration: str) -> None:
        """Record a task that exited with status 0 although no one killed it. That is no failure."""
        moments = self._recent_exits(app_id, configuration)
        moments.append(clock.now())
        self._exits[app_id] = configuration, moments

    def exits(self, app_id: str, configuration: str) -> Json | None:
        """Return the document for the API, if tasks of this configuration have exited lately."""
        moments = self._recent_exits(app_id, configuration)
        return {"count": len(moments), "seconds": EXIT_SECONDS, "last": moments[-1]} if moments else None

    def _recent_exits(self, app_id: str, configuration: str) -> deque[str]:
        known, moments = self._exits.get(app_id, ("", deque()))
        while moments and clock.since(moments[0]) > EXIT_SECONDS:
            moments.popleft()
        return moments if known == configuration else deque()

    def keep_only(self, app_ids: Collection[str]) -> None:
        """Forget failures of removed applications. The store does the same."""
        self._exits = {app_id: each for app_id, each in self._exits.items() if app_id in app_ids}
        for app_id in self._failures.keys() - set(app_ids):
            del self._failures[app_id]
            self.crashes.pop(app_id, None)
            self._unsaved.pop(app_id, None)

    async def flush(self) -> None:
        """Store new failures. Raise the store's errors."""
        while self._unsaved:
            app_id, document = self._unsaved.popitem()
            await self._store.save_failure(app_id, document)
