"""Recognise what the platform has done to an application. No rollback helps against that. Pure."""

from __future__ import annotations

from services.console.explain import error_rates, restarts
from services.console.phrases import age
from services.console.platform.marathon import App, Failure
from services.console.platform.task_messages import Reason

_UNREACHABLE = "TASK_UNREACHABLE"
_HOST_LOST = (_UNREACHABLE, "TASK_LOST", "TASK_GONE", "TASK_GONE_BY_OPERATOR", "TASK_DROPPED", "TASK_UNKNOWN")


def of(failure: Failure) -> str:
    """Return how the platform ended an instance, or "". A failed launch or pull can come from the release."""
    if failure.end.reason is Reason.MEMORY:
        return ""
    if failure.end.is_of_executor:
        return f"the process that supervises it on {failure.host} (the executor) failed or was killed"
    if failure.end.reason is Reason.HOST_AWAY:
        return f"{failure.host} was unreachable, and returned without it"
    return f"{failure.host} was lost, restarted or removed, or dropped it" if failure.state in _HOST_LOST else ""


def is_outage(app: App, now: float) -> bool:
    """Return whether the platform has left the application without an instance within the last minute."""
    reachable = [each for each in app.instances if each.state != _UNREACHABLE]
    if any((age(each.first_healthy or each.started_at, now) or 0) > error_rates.WINDOW for each in reachable):
        return False
    failure = restarts.to_explain(app, now)
    return bool(of(failure)) if failure else len(reachable) < len(app.instances)
