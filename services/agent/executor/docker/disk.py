"""Find the files of a container on the host, and whether the engine can limit them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path, PurePosixPath
from typing import Any

WITH_QUOTAS = frozenset({"btrfs", "zfs"})  # storage drivers
XFS_QUOTAS = frozenset({"prjquota", "pquota"})  # options of a mounted file system
RESERVE = 1.1  # a task above its limit ends with a message, before the engine stops its writes
_ANONYMOUS = re.compile(r"[0-9a-f]{64}")


def quota(limit: int, engine: Mapping[str, Any], mounts: Path = Path("/proc/mounts")) -> int:
    """Return the MB that the engine allows a container with this limit, or 0 if it has no quotas.

    `engine`: the daemon's answer to GET /info.
    """
    return int(limit * RESERVE) + 1 if _has_quotas(engine, mounts) else 0


def may_have_quotas(mounts: Path = Path("/proc/mounts")) -> bool:
    """Return whether it is worth asking the engine. It runs several programs for each GET /info."""
    lines = (line.split() for line in mounts.read_text(errors="replace").splitlines())
    return any(line[2] in WITH_QUOTAS or not XFS_QUOTAS.isdisjoint(line[3].split(",")) for line in lines)


def folders(inspected: Mapping[str, Any]) -> tuple[Path, ...]:
    """Return where the engine keeps the files that a container writes: its own ones, and volumes that end with it."""
    return tuple(places(inspected).values())


def places(inspected: Mapping[str, Any]) -> dict[str, Path]:
    """Return those folders by their path in the container."""
    upper = ((inspected.get("GraphDriver") or {}).get("Data") or {}).get("UpperDir")
    volumes = [mount for mount in inspected.get("Mounts", []) if _ANONYMOUS.fullmatch(mount.get("Name", ""))]
    own = {"/": Path(upper)} if upper else {}
    return own | {mount.get("Destination", mount["Name"]): Path(mount["Source"]) for mount in volumes}


def _has_quotas(engine: Mapping[str, Any], mounts: Path) -> bool:
    """Return whether `docker run --storage-opt size=...` works."""
    driver = engine.get("Driver")
    if driver != "overlay2":
        return driver in WITH_QUOTAS
    root = PurePosixPath(engine.get("DockerRootDir", "/var/lib/docker"))
    lines = [line.split() for line in mounts.read_text().splitlines()]
    holding = [line for line in lines if root.is_relative_to(line[1])]
    if not holding:
        return False
    _, _, kind, options, *_ = max(reversed(holding), key=lambda line: len(line[1]))  # of equal ones, the last counts
    return kind == "xfs" and not XFS_QUOTAS.isdisjoint(options.split(","))
