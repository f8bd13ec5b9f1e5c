"""Stop instances whose health check has failed too often, without making an outage larger.

If all instances of an application fail, the cause is often elsewhere, such as its database. Those that have been
healthy are then spared: the supervisor starts one successor, and one of them stops when that is healthy.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Collection

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.instances import health
from services.scheduler.instances.instance import Condition, Instance
from services.scheduler.instances.registry import Change, Registry
from services.scheduler.pace import Pace, apart, set_within
from services.scheduler.placement import pins
from utopia_lib.model.definition import labels

log = logging.getLogger(__name__)

# Seconds without a successor, for example on a full cluster, until an instance stops first. The long time is for one
# that still answers, and for an application that already lacks an instance: a stop may not give it the capacity.
PATIENCE, LONG_PATIENCE = 30.0, 300.0
_LOOK_AGAIN, _SETTLE = 1.0, 0.02  # seconds


class Replacer:
    """`run()` works until it is cancelled. `locked(app id)`: a deployment or a drain starts the successors.

    `reached(task id)`: all edges reach it. They tell only during a deployment or a drain.
    `may_launch(app)`: Mesos is connected, and no earlier failure delays the application.
    `report(instance, cause)` records a failure, once. `stop(instance, cause)` follows it, at once or later.
    `changed(app id)` is called when the result of `successors` may have changed.
    """

    def __init__(
        self,
        registry: Registry,
        app_of: Callable[[str], App | None],
        *,
        locked: Callable[[str], bool],
        reached: Callable[[str], bool],
        may_launch: Callable[[App], bool],
        report: Callable[[Instance, str], None],
        stop: Callable[[Instance, str], None],
        changed: Callable[[str], None],
        informed: Callable[[], Awaitable[object]],
    ) -> None:
        self._registry = registry
        self._app_of = app_of
        self._locked = locked
        self._reached = reached
        self._may_launch = may_launch
        self._report = report
        self._stop = stop
        self._changed = changed
        self._informed = informed
        self._failing = {instance.app_id for instance in registry.all() if _fails(instance)}
        self._spared: dict[str, set[str]] = {}  # app id -> instance ids
        self._stuck_since: dict[str, float] = {}
        self._work = asyncio.Event()
        registry.listen(self._instance_changed)

    def successors(self, app: App) -> int:
        """Return how many instances the application needs beyond its number."""
        return int(app.id in self._spared and app.instances > 0 and app.labels.get(labels.STOP_FIRST) != labels.ON)

    async def run(self) -> None:
        """Check the applications with a failing instance, again and again."""
        await self._informed()
        while True:
            self._work.clear()
            pace = Pace()
            for app_id in sorted(self._failing):
                with apart(app_id):
                    self.check(app_id)
                await pace.turn()
            await set_within(self._work, _LOOK_AGAIN if self._failing else None)
            await asyncio.sleep(_SETTLE)

    def check(self, app_id: str) -> None:
        """Stop the instances of one application that may stop now."""
        app, instances = self._app_of(app_id), list(self._registry.of(app_id).values())
        before, spared = self._spared.get(app_id, set()), dict[str, str]()
        healthy = [each for each in instances if each.condition is Condition.RUNNING and each.healthy]
        has_healthy, is_locked = bool(healthy), self._locked(app_id)
        awaits = app is not None and app.labels.get(labels.AWAIT_EDGES) == labels.ON
        is_relieved = is_locked and any(not awaits or self._reached(each.task_id) for each in healthy)
        for instance in filter(_fails, instances):
            if (cause := health.over_limit(instance.checks, instance.health)) is None:
                continue
            if instance.id not in before:
                self._report(instance, cause)
            is_needed = not has_healthy or (instance.id in before and not is_relieved)
            if app is None or pins.has_data(app) or not instance.was_healthy or not is_needed:
                self._stop(instance, cause)
                continue
            spared[instance.id] = cause
            if instance.id not in before:
                log.warning("%s keeps running, because no other instance is healthy: %s", instance.id, cause)
        if app is not None and spared:
            # The next to stop is one that does not answer, and among equals the oldest.
            failing = (each for each in instances if each.id in spared)
            first = min(failing, key=lambda each: (health.is_answer(spared[each.id]), each.staged_at))
            cause = spared[first.id]
            if self._has_waited(app, instances, has_healthy=has_healthy, answers=health.is_answer(cause)) or (
                not is_locked and _has_successor(app, instances)
            ):
                self._stop(first, spared.pop(first.id))
        self._remember(app_id, set(spared), instances)

    def _has_waited(self, app: App, instances: Collection[Instance], *, has_healthy: bool, answers: bool) -> bool:
        """Return whether no successor could start for too long."""
        if any(map(_is_changing, instances)) or not self._may_launch(app):
            self._stuck_since.pop(app.id, None)
            return False
        lacks = sum(each.condition.is_active for each in instances) < app.instances
        patience = LONG_PATIENCE if (answers or lacks) and not has_healthy else PATIENCE
        now = clock.monotonic()
        return now - self._stuck_since.setdefault(app.id, now) >= patience

    def _remember(self, app_id: str, spared: set[str], instances: Collection[Instance]) -> None:
        if spared != self._spared.pop(app_id, set()):
            self._stuck_since.pop(app_id, None)
            self._changed(app_id)
        if spared:
            self._spared[app_id] = spared
        elif not any(map(_fails, instances)):
            self._failing.discard(app_id)

    def _instance_changed(self, instance: Instance, change: Change) -> None:
        if instance.app_id in self._failing or (change is not Change.FORGOTTEN and _fails(instance)):
            self._failing.add(instance.app_id)
            self._work.set()
        if change is Change.ADDED:
            self._stuck_since.pop(instance.app_id, None)


def _fails(instance: Instance) -> bool:
    return instance.condition is Condition.RUNNING and instance.healthy is False


def _is_changing(instance: Instance) -> bool:
    """Return whether the instance stops, or starts and has not been healthy yet."""
    return instance.condition is Condition.KILLING or (instance.condition.is_active and not instance.was_healthy)


def _has_successor(app: App, instances: Collection[Instance]) -> bool:
    return sum(each.condition.is_active and each.was_healthy for each in instances) > app.instances
