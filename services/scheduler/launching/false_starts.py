"""Remember the hosts on which an image did not start, usually because they cannot pull it. No I/O."""

from __future__ import annotations

from collections.abc import Callable, Collection

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.instances.instance import Condition, Instance
from services.scheduler.instances.registry import Change

KEPT_SECONDS = 300.0


class FalseStarts:
    """Only in memory: a new leader learns it from one more failure."""

    def __init__(self, app_of: Callable[[str], App | None]) -> None:
        self._app_of = app_of
        self._failed: dict[tuple[str, str], dict[str, float]] = {}  # application and image -> host -> when

    def hosts(self, app: App) -> Collection[str]:
        """Return the hosts that get an instance only if no other one fits."""
        since = clock.monotonic() - KEPT_SECONDS
        return {host for host, at in self._failed.get(_key(app), {}).items() if at > since}

    def instance_changed(self, instance: Instance, change: Change) -> None:
        """Record a task that has failed before it ran, or one that runs."""
        has_failed = change is Change.FORGOTTEN and instance.condition is Condition.FAILED and not instance.started_at
        if not (has_failed or (self._failed and instance.condition is Condition.RUNNING)):
            return
        app, now = self._app_of(instance.app_id), clock.monotonic()
        if app is None or instance.version < app.last_config_change_at:
            return
        if has_failed:
            kept = self._failed.items()
            self._failed = {key: at for key, at in kept if now - max(at.values(), default=0) < KEPT_SECONDS}
            self._failed.setdefault(_key(app), {})[instance.hostname] = now
        else:
            self._failed.get(_key(app), {}).pop(instance.hostname, None)


def _key(app: App) -> tuple[str, str]:
    return app.id, (app.container and app.container.image) or ""
