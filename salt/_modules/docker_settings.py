"""Share Docker's daemon.json with the host's owner. A key is ours if we have ever set it; all others stay."""

import json
import re
from pathlib import Path

FILE = Path("/etc/docker/daemon.json")
CLAIMED = Path("/var/lib/utopia/docker-keys")
_KEY = re.compile(r"[a-z][a-z0-9-]+")  # other lines are damage


def merged():
    """Return the wanted content of the file."""
    return owners() | _ours()


def owners():
    """Return the owner's settings."""
    claimed = _claimed()
    return {key: value for key, value in _read()[0].items() if key not in claimed}


def data_root():
    """Return the folder of the engine's containers and images."""
    return (merged().get("data-root") or "/var/lib/docker").rstrip("/")


def fault():
    """Return why the file cannot be read, or ""."""
    return _read()[1]


def claim():
    """Record our keys, so that one that leaves the topology is not taken for the owner's."""
    CLAIMED.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    draft = CLAIMED.with_suffix(".new")
    draft.write_text("".join(f"{key}\n" for key in sorted(_claimed())), encoding="utf-8")
    draft.replace(CLAIMED)


def _ours():
    settings = __pillar__["settings"]
    # Without options of its own, Docker copies the node's. If these have `ndots`, names without a dot do not leave
    # networks that users made. Two attempts are the C library's default.
    ours = {"dns": [settings["container-names"]["address"]], "dns-opts": ["attempts:2"], **settings["docker"]["config"]}
    # In a lab all machines share the host's cgroup tree: containers stay below their own machine's cgroup.
    if __pillar__["node"]["lab"] and (cgroup := __salt__["machine.cgroup"]()):
        ours["cgroup-parent"] = f"{cgroup}/docker"
    return ours


def _claimed():
    if CLAIMED.exists():
        lines = CLAIMED.read_text(encoding="utf-8", errors="replace").splitlines()
        return {*filter(_KEY.fullmatch, lines), *_ours()}
    found = _read()[0]
    # Releases up to 0.3.0 wrote the whole file, and kept no record.
    return {*(found if "MESOS_TASK_ID" in str(found.get("log-opts")) else ()), *_ours()}


def _read():
    try:
        found = json.loads(FILE.read_bytes().strip() or "{}")
    except FileNotFoundError:
        return {}, ""
    except ValueError as error:
        return {}, f"{FILE} is not JSON ({error})"
    return (found, "") if isinstance(found, dict) else ({}, f"{FILE} is not a JSON object")
