"""Read the limits of a task that Mesos has no resources for. utopia-scheduler sends them in the task's data."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass

from services.agent.values import Json, scalar


@dataclass(frozen=True)
class Limits:
    """What a task may use. `disk` in MB; 0 is no limit."""

    disk: int = 0
    processes: int = 4096


def sent(data: bytes) -> Limits:
    """Return the limits in a task's data. Other schedulers send none, or data of their own."""
    try:
        values = json.loads(data)
        return Limits(int(values["disk"]), int(values["processes"]))
    except (ValueError, KeyError, TypeError):
        return Limits()


def disk_limit(task: Json) -> int:
    """Return the task's disk space in MB: its resource `disk`, otherwise the scheduler's limit. 0 is no limit."""
    return int(scalar(task.get("resources", []), "disk")) or sent(base64.b64decode(task.get("data", ""))).disk
