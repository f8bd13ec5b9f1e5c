"""Find the secrets that were replaced without a release: by 0.3.0, or with the scheduler's API. No rollback helps."""

from __future__ import annotations

import logging
from collections.abc import Iterable
from datetime import datetime

from services.console.errors import ConsoleError
from services.console.platform import secrets
from services.console.platform.context import Console
from services.console.platform.marathon import App, Instance
from services.console.records.facts import Facts

log = logging.getLogger(__name__)


def launched(instance: Instance) -> float:
    """Return when the scheduler launched an instance. Its clock also dates the secrets."""
    moment = instance.staged_at or instance.started_at
    return datetime.fromisoformat(moment).timestamp() if moment else float("inf")


def launches(apps: Iterable[App | None]) -> list[float]:
    """Return when each instance of these applications was launched."""
    return [launched(each) for app in apps if app for each in app.instances]


async def names(console: Console, facts: Facts) -> list[str]:
    """Return the secrets in use of which an instance has an earlier value."""
    used = facts.spec.application.secrets if facts.spec else {}
    oldest = min(launches((facts.live, *facts.workers.values())), default=None)
    if not used or oldest is None:
        return []
    try:
        found = await secrets.listed(console, facts.app)
    except ConsoleError as error:  # the names only explain a failure, so this must not prevent a rollback
        log.warning("%s: changes of secrets are not known: %s", facts.app, error)
        return []
    return [each.name for each in found if each.name in used and min(each.revisions.values()) > oldest]
