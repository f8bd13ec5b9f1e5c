"""Set the times of the health check. Compose never kills an unhealthy container, and never limits its start."""

from __future__ import annotations

import math

from utopia.init.compose.conversion.draft import CHECK, Draft
from utopia.init.compose.project import Json
from utopia.model.definition import Update

MOST_FAILURES = 1000  # that utopia.yaml allows
START = 600  # seconds, unless the file or the trial suggests more
_EVERY, _RETRIES = 30, 3  # the defaults of Compose
_DAY = 86400  # the longest time in utopia.yaml


def convert(draft: Draft) -> None:
    """Complete `health`. A service with `port` and without a check gets one of its port, or of a path."""
    health = draft.settings.get("health")
    if draft.runs_once or not (health or draft.settings["port"]):
        return
    stated = 0
    if health:
        every = draft.take("healthcheck.interval") or _EVERY
        stated = draft.take("healthcheck.start_period", 0) + every * (draft.take("healthcheck.retries") or _RETRIES)
        health["every"] = time(every)
        difference = "while it fails, the instance gets no requests and no calls"
        draft.note(CHECK, "healthcheck", f"unlike in Compose, {difference}; {MOST_FAILURES} failures replace it")
    if stated > Update().patience:
        draft.settings.setdefault("update", {})["patience"] = time(stated)
    needed = 3 * (draft.seen.seconds or 0) if draft.seen else 0
    times = {"failures": MOST_FAILURES, "start": time(max(START, stated, needed))}
    draft.settings["health"] = (health or _observed(draft)) | times


def _observed(draft: Draft) -> Json:
    """Take a path that is meant for checks. A page may count its visits, or exist only in debug mode."""
    path = draft.seen.paths.get(draft.settings["port"], "") if draft.seen else ""
    if path == "/":
        advice = "if frequent requests to it do no harm, replace `tcp: true` with `path: /`"
        draft.note(CHECK, "health", f"only the port is checked, although / answered in the trial; {advice}")
    elif path:
        draft.note(CHECK, "health", f"added: {path} answered in the trial; while it fails, it gets no requests")
        return {"path": path}
    return {"tcp": True}


def time(seconds: float) -> str:
    """Return a time for utopia.yaml."""
    return f"{min(math.ceil(seconds), _DAY)}s"
