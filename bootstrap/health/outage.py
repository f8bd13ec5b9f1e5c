"""Find out whether so many applications are down that the cause is probably the platform's. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels
from utopia_lib.model.names import some

NAME = "applications"  # stands in place of a role
SAMPLES = ("/hello", "/utopia-smoke")  # of bootstrap.smoke, which lies above this package
_RELEASE = "UTOPIA_RELEASE"


def is_down(app: Mapping[str, Any]) -> bool:
    """Return whether an application of the scheduler wants instances, and has no healthy one."""
    return bool(app.get("instances")) and not app.get("tasksHealthy" if app.get("healthChecks") else "tasksRunning")


def backed(apps: Iterable[Mapping[str, Any]]) -> set[str]:
    """Return each TEAM/NAME of a pair whose other member is healthy. That one serves, or takes over by itself."""
    members = (app for app in apps if labels.STANDBY in (app.get("labels") or {}))
    return {pair.partner(app["id"][1:]) for app in members if app.get("instances") and not is_down(app)}


def find(apps: Iterable[Mapping[str, Any]]) -> str:
    """Return the problem if more than half of the live applications, and at least two, are down. Otherwise ""."""
    live: dict[str, Mapping[str, Any]] = {}
    for app in sorted(filter(_is_live, apps), key=lambda app: app["id"]):
        is_process = labels.PROCESS in (app.get("labels") or {})
        live.setdefault(app["id"].partition(".")[0] if is_process else app["id"], app)  # the first process counts
    down = [name[1:] for name, app in live.items() if is_down(app)]
    is_outage = len(down) > max(1, len(live) / 2)
    return f"{len(down)} of {len(live)} live applications are down: {some(down)}" if is_outage else ""


def _is_live(app: Mapping[str, Any]) -> bool:
    marks = app.get("labels") or {}
    is_new = app.get("deployments") and marks.get(_RELEASE, "1") == "1"
    is_trial = labels.PREVIEW in marks or labels.CANARY in marks or app["id"] in SAMPLES
    return bool(app.get("instances")) and not is_new and not is_trial
