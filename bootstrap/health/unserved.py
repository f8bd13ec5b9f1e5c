"""Find applications that have healthy tasks and a route, but no server at an edge. Their users get status 503."""

from __future__ import annotations

import datetime
from collections.abc import Callable, Mapping
from typing import Any

STEADY_SECONDS = 60.0  # a task that became healthy more recently may still be on its way to the edge
NAMED = 3  # applications that are inspected; each costs a request
NO_RESULTS = "the scheduler counts healthy tasks but reports no results of their health checks, so the edge omits them"
LEFT_OUT = "the tasks are healthy, but the router omits them"


def find(routes: Mapping[str, Any], scheduler: Callable[[str], Any], now: datetime.datetime) -> dict[str, str]:
    """Return application -> cause. `routes`: the router's /api/routes. `scheduler` returns the JSON of a path."""
    empty = {app for app, own in routes.items() if own["backends"] and not any(own["backends"].values())}
    if not empty:
        return {}
    listed = scheduler("/v2/apps?embed=apps.counts&embed=apps.deployments")["apps"]
    suspects = sorted(app["id"] for app in listed if app["id"] in empty and _at_rest(app))
    embed = "embed=app.counts&embed=app.deployments&embed=app.tasks"
    causes = {app: _cause(scheduler(f"/v2/apps{app}?{embed}")["app"], now) for app in suspects[:NAMED]}
    return {app: cause for app, cause in causes.items() if cause}


def lacks_results(app: Mapping[str, Any]) -> bool:
    """Return whether the scheduler counts healthy tasks, although no task has the result of a check."""
    tasks = app.get("tasks", ())
    return bool(app.get("tasksHealthy") and tasks) and not any(task.get("healthCheckResults") for task in tasks)


def restart(app: str) -> str:
    """Return the remedy for missing results: new tasks have them."""
    return f"restart the application with POST /v2/apps{app}/restart at the scheduler"


def _at_rest(app: Mapping[str, Any]) -> bool:
    return bool(app.get("healthChecks") and app.get("tasksHealthy") and not app.get("deployments"))


def _cause(app: Mapping[str, Any], now: datetime.datetime) -> str:
    if not _at_rest(app):
        return ""
    if lacks_results(app):
        return NO_RESULTS
    if app.get("readinessChecks"):  # the API does not report since when a task is ready
        return ""
    # A task recovers one interval after its last failure.
    interval = max(check.get("intervalSeconds", 0) for check in app["healthChecks"])
    since = now - datetime.timedelta(seconds=STEADY_SECONDS + interval)
    return LEFT_OUT if any(_steady(task, len(app["healthChecks"]), since) for task in app.get("tasks", ())) else ""


def _steady(task: Mapping[str, Any], checks: int, since: datetime.datetime) -> bool:
    """Return whether the task has passed all its checks since that time."""
    passed = [each for each in task.get("healthCheckResults") or () if each.get("alive") and each.get("firstSuccess")]
    changes = [each[key] for each in passed for key in ("firstSuccess", "lastFailure") if each.get(key)]
    healthy = task.get("state") == "TASK_RUNNING" and len(passed) == checks
    return healthy and all(datetime.datetime.fromisoformat(change) < since for change in changes)
