"""Keep serving the tasks that run although the scheduler's store does not know them, after a restore. Pure.

The scheduler has lost their definition. Its labels and ports are in the edge's last view.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

Document = dict[str, Any]
KEY = "newerTasks"  # beside `apps`, in the scheduler's answer
_ROUTES = ("version", "env", "labels", "ports", "portDefinitions", "networks", "ipAddress", "container")


def kept(before: Mapping[str, Document], now: Mapping[str, Document], ids: Collection[str]) -> dict[str, Document]:
    """Return the documents of the applications with such tasks. `now`: what the scheduler lists."""
    found = {}
    for app, old in before.items():
        if tasks := [task for task in old["tasks"] if task.get("id") in ids]:
            found[app] = _merged(old, now[app]) if app in now else {**old, "deployments": [], "tasks": tasks}
    return found


def _merged(old: Document, new: Document) -> Document:
    """Return the scheduler's document, with the later definition's routes. Its checks judge the tasks now."""
    if str(new.get("version", "")) >= str(old.get("version", "")):
        return new
    return {key: value for key, value in new.items() if key not in _ROUTES} | {
        key: old[key] for key in _ROUTES if key in old
    }
