"""Decide whether an application needs its folder on a host, also while no container runs.

The scheduler's definition counts, not a release: people can also create and scale applications with Marathon's API.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import PurePosixPath
from typing import Any

from utopia.names import data_folder

IN_USE, STOPPED, LEFT = "in use", "stopped", "left behind"


def state(app: str, host: str, definition: Mapping[str, Any] | None) -> str:
    """Return IN_USE if an instance can start on the folder, STOPPED if it can after `scale`, else LEFT."""
    if definition is None:
        return LEFT
    volumes = (definition.get("container") or {}).get("volumes") or ()
    if all(str(PurePosixPath(volume.get("hostPath") or "")) != data_folder(app) for volume in volumes):
        return LEFT
    for field, operator, *value in definition.get("constraints") or ():
        if field == "hostname" and operator in ("IS", "CLUSTER") and value not in ([], [""], [host]):
            return LEFT
    return IN_USE if definition.get("instances", 1) else STOPPED
