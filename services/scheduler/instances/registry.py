"""Keep all instances, in memory and in the store. Only this module changes them."""

from __future__ import annotations

import asyncio
import copy
from collections.abc import Callable, Collection, Iterable, Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import Any, Protocol

from services.scheduler import clock
from services.scheduler.events import EventBus
from services.scheduler.instances.instance import Instance
from services.scheduler.pace import apart

_BATCH = 250  # instances per write


class Store(Protocol):
    """Stores instances."""

    async def save_instances(self, instances: list[Instance]) -> None:
        """Save a batch completely or not at all. The instances are copies that no one changes."""

    async def delete_instances(self, ids: list[str]) -> None:
        """Delete instances. Unknown ids are no error."""


class Change(StrEnum):
    """The kind of a change, for listeners."""

    ADDED = "added"
    CHANGED = "changed"
    FORGOTTEN = "forgotten"


Listener = Callable[[Instance, Change], None]
_NONE: Mapping[str, Instance] = MappingProxyType({})


class Registry:
    """Changes are in memory at once, and written in order in the background. `flush` waits for the write.

    `run()` writes until it is cancelled, and raises the store's errors. After an error, nothing is written any more and
    every `flush` raises it, too. So nothing is acknowledged that is not stored.
    """

    def __init__(self, store: Store, bus: EventBus, instances: Iterable[Instance] = ()) -> None:
        self._store = store
        self._bus = bus
        self._instances: dict[str, Instance] = {}
        self._by_app: dict[str, dict[str, Instance]] = {}
        self._newer: dict[str, Instance] = {}
        self._listeners: list[Listener] = []
        self._unsaved: dict[str, Instance | None] = {}  # None: to be deleted
        self._writing = False
        self._work = asyncio.Event()
        self._waiting: list[asyncio.Future[None]] = []
        self._failure: Exception | None = None
        for instance in instances:  # as the former leader stored them
            self._insert(instance)

    def __len__(self) -> int:
        return len(self._instances)

    def get(self, instance_id: str) -> Instance | None:
        """Return the instance, or None."""
        return self._instances.get(instance_id)

    def of(self, app_id: str) -> Mapping[str, Instance]:
        """Return a live view of an application's instances by id. Copy it before you change instances in a loop."""
        instances = self._by_app.get(app_id)
        return MappingProxyType(instances) if instances else _NONE

    def all(self) -> Collection[Instance]:
        """Return a live view of all instances."""
        return self._instances.values()

    def newer(self) -> Collection[Instance]:
        """Return a live view of the instances that are newer than a restored backup."""
        return self._newer.values()

    def app_ids(self) -> Collection[str]:
        """Return the applications that have instances."""
        return self._by_app.keys()

    def listen(self, listener: Listener) -> Callable[[], None]:
        """Call `listener` after each change. It must be quick and must not raise. Return a function that removes it."""
        self._listeners.append(listener)
        return lambda: self._listeners.remove(listener)

    def add(self, instance: Instance) -> None:
        """Add an instance. Do not launch it before `flush`."""
        self._insert(instance)
        self._mark(instance.id, instance)
        self._publish_condition(instance)
        self._tell(instance, Change.ADDED)

    def update(self, instance: Instance, **changes: Any) -> bool:
        """Change fields. Return whether anything changed: then listeners are informed, and the change is stored."""
        before, healthy = instance.condition, instance.healthy
        changed = False
        for name, value in changes.items():
            if getattr(instance, name) != value:
                setattr(instance, name, value)
                changed = True
        if not changed:
            return False
        if instance.condition != before:
            instance.since = clock.now()
        if self._instances.get(instance.id) is not instance:
            return True  # already forgotten
        self._mark(instance.id, instance)
        if instance.condition != before:
            self._publish_condition(instance)
        if instance.healthy != healthy:
            self._publish_health(instance)
        self._tell(instance, Change.CHANGED)
        return True

    def forget(self, instance: Instance) -> None:
        """Forget an instance that has ended. Repeated calls have no effect."""
        if self._instances.pop(instance.id, None) is None:
            return
        self._newer.pop(instance.id, None)
        siblings = self._by_app[instance.app_id]
        del siblings[instance.id]
        if not siblings:
            del self._by_app[instance.app_id]
        self._mark(instance.id, None)
        self._tell(instance, Change.FORGOTTEN)

    async def flush(self) -> None:
        """Return when all earlier changes are stored. Raise the store's error."""
        if self._failure is not None:
            raise self._failure
        if not self._unsaved and not self._writing:
            return
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting.append(waiter)
        self._work.set()
        await waiter

    async def run(self) -> None:
        """Write changes until an error of the store, which is raised."""
        try:
            while True:
                await self._work.wait()
                self._work.clear()
                await self._write()
        except Exception as error:
            self._failure = error
            waiting, self._waiting = self._waiting, []
            for waiter in waiting:
                if not waiter.done():
                    waiter.set_exception(error)
            raise

    async def _write(self) -> None:
        """Write all unsaved changes once, and wake up those who wait for them."""
        unsaved, self._unsaved = self._unsaved, {}
        waiting, self._waiting = self._waiting, []
        self._writing = True
        try:
            changed = [instance for instance in unsaved.values() if instance is not None]
            deleted = [instance_id for instance_id, instance in unsaved.items() if instance is None]
            for start in range(0, len(changed), _BATCH):
                # Copies, because an instance may change while it is written.
                await self._store.save_instances([copy.copy(one) for one in changed[start : start + _BATCH]])
            for start in range(0, len(deleted), _BATCH):
                await self._store.delete_instances(deleted[start : start + _BATCH])
        except Exception:
            self._waiting += waiting
            raise
        finally:
            self._writing = False
        for waiter in waiting:
            if not waiter.done():
                waiter.set_result(None)

    def _insert(self, instance: Instance) -> None:
        self._instances[instance.id] = instance
        self._by_app.setdefault(instance.app_id, {})[instance.id] = instance
        if instance.newer:
            self._newer[instance.id] = instance

    def _mark(self, instance_id: str, instance: Instance | None) -> None:
        self._unsaved.pop(instance_id, None)  # so that the last change is the last in the order
        self._unsaved[instance_id] = instance
        self._work.set()

    def _tell(self, instance: Instance, change: Change) -> None:
        for listener in tuple(self._listeners):
            with apart(instance.id):
                listener(instance, change)

    def _publish_condition(self, instance: Instance) -> None:
        self._bus.publish(
            "instance_changed_event",
            instanceId=instance.id,
            condition=instance.condition.value,
            runSpecId=instance.app_id,
            agentId=instance.agent_id,
            host=instance.hostname,
            runSpecVersion=instance.version,
        )

    def _publish_health(self, instance: Instance) -> None:
        self._bus.publish(
            "instance_health_changed_event",
            instanceId=instance.id,
            runSpecId=instance.app_id,
            healthy=instance.healthy,
            runSpecVersion=instance.version,
        )
        self._bus.publish(
            "health_status_changed_event",
            appId=instance.app_id,
            taskId=instance.task_id,
            instanceId=instance.id,
            version=instance.version,
            alive=bool(instance.healthy),
        )
