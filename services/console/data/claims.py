"""Decide whether an application needs its folder on a host, also while no container runs.

The scheduler's definition counts, not a release: people can also create and scale applications with Marathon's API.
"""

from __future__ import annotations

from services.console.platform.marathon import App
from services.console.records import specs

IN_USE, STOPPED, LEFT = "in use", "stopped", "left behind"


def state(host: str, live: App | None) -> str:
    """Return IN_USE if an instance can start on the folder, STOPPED if it can after `scale`, else LEFT."""
    if live is None:
        return LEFT
    spec = specs.unrecorded(live)
    if not spec.application.data or spec.host not in ("", host):
        return LEFT
    return IN_USE if spec.application.instances else STOPPED
