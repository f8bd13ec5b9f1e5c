"""Decide whether an application needs its folder on a host, also while no container runs.

The scheduler's definition counts, not a release: people can also create and scale applications with Marathon's API.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from services.console.records import migration

IN_USE, STOPPED, LEFT = "in use", "stopped", "left behind"


def state(app: str, host: str, definition: Mapping[str, Any] | None) -> str:
    """Return IN_USE if an instance can start on the folder, STOPPED if it can after `scale`, else LEFT."""
    if definition is None:
        return LEFT
    spec = migration.read(app, definition)
    if not spec.application.data or spec.host not in ("", host):
        return LEFT
    return IN_USE if spec.application.instances else STOPPED
