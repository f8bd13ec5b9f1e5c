"""Stop an old instance where the original Marathon would wait forever.

A roll without extra instances must stop an old one first. Marathon 1.11 does that only if Mesos reports it as healthy
(computeRestartStrategy in TaskReplaceActor.scala), which it never does for HTTP and TCP checks.
"""

from __future__ import annotations

import time

from services.console.errors import AwayError
from services.console.platform import marathon
from services.console.platform.marathon import App
from services.console.platform.service import Service
from services.console.records.progress import serves

SECONDS = 5.0  # for Marathon's own move, or two instances might stop at once


def blocker(app: App) -> str:
    """Return the old task that must stop before the roll can go on, or ""."""
    has_extra = app.definition.get("upgradeStrategy", {}).get("maximumOverCapacity") != 0
    if has_extra or not app.deployments or app.stopping or len(app.instances) < app.wanted:
        return ""
    old = [each for each in app.instances if each.version < app.config_version]
    if not old or not all(each.version and (each in old or serves(app, each)) for each in app.instances):
        return ""
    return min(old, key=lambda each: (serves(app, each), each.id)).id


class StalledRolls:
    """The rolls of one deployment. It stores nothing: another console only waits again."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._seen: dict[str, tuple[str, float]] = {}  # application -> its blocker, and since when

    async def free(self, app_id: str) -> None:
        """Stop the blocker of an application if it has lasted. Raise AwayError."""
        app = await marathon.read(self._service, app_id)
        task, now = blocker(app) if app else "", time.monotonic()
        earlier, since = self._seen.get(app_id, ("", now))
        if task != earlier:
            self._seen[app_id] = task, now
        elif task and now - since >= SECONDS:
            del self._seen[app_id]
            answer = await self._service.request("DELETE", f"/v2/apps{app_id}/tasks/{task}")
            if answer.status not in (200, 404):
                raise AwayError(self._service.name, f"HTTP {answer.status} for the stop of {task}")
