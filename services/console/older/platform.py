"""Keep the released requests to the platform that the console no longer makes."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from typing import Any

from services.console.platform import data_service, edge, marathon
from services.console.platform.context import Console
from services.console.records.documents import Job
from services.console.releases import canary_instances
from services.console.settings import Settings


async def lost(settings: Settings, method: str, host: str, app: str, seconds: float = 8.0) -> bool:
    """Return whether the folder of TEAM/NAME replaces a lost one. DELETE also accepts it. Raise ConsoleError."""
    return bool((await data_service.about_loss(settings, method, host, app, seconds, record={}))["lost"])


async def routed(edges: Sequence[str], host: str, definition: Mapping[str, Any]) -> bool:
    """Wait until every edge that answers leads the host name to a healthy instance. Return False after 10 s.

    Without an HTTP health check, only a missing server counts: the application itself may answer with any status.
    Only for callers of 0.2.0.
    """
    checks = definition.get("healthChecks") or ()
    path = next((str(check["path"]) for check in checks if check.get("path")), "")
    return not (await edge.probe(edges, host, path)).failing


async def retire(console: Console, job: Job, *, until: float = 0.0) -> bool:
    """Remove the canary, and return whether it is gone. Its instances may finish their requests `until` this time."""
    if (canary := await canary_instances.read(console, job)) is None:
        return True
    if (canary.wanted or canary.instances or canary.stopping) and time.time() < until:
        await canary_instances.resize(console, canary, 0)
        return False
    await marathon.discard(console.marathon, canary.id)
    return True
