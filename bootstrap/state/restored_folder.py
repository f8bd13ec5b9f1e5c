"""Fill a state folder from a backup's copy. Nothing is lost: what it replaces goes to `set-aside/`."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from dataclasses import replace
from pathlib import Path

from bootstrap.base import paths
from bootstrap.state import node_records, shared_files, unfinished_restore
from bootstrap.state.shared_files import Snapshot

_NODES = f"shared/{node_records.NODES}.json"
# They describe the machines that are lost, and would refuse other ones.
_OF_OLD_MACHINES = (
    *(f"shared/{kind}.json" for kind in node_records.KINDS),
    *("zookeeper-ids.json", "zookeeper-members.json"),
)


def nodes_of(files: Mapping[str, bytes]) -> dict[str, node_records.Facts]:
    """Return the nodes that were set up with these shared files. A damaged record names none."""
    try:
        return dict(json.loads(files.get(_NODES, b"{}")))
    except (ValueError, TypeError):
        return {}


def for_new_machines(saved: Snapshot, names: Collection[str]) -> Snapshot:
    """Return the copy without records of the old machines, and without the keys of nodes that are not in `names`."""
    keys = (
        path
        for node in nodes_of(saved.files).keys() - {*names, "ca"}
        for stem in (f"ca/{node}", f"ca/{node}-roles", f"ca/{node}.common", f"salt/minions/{node}")
        for path in (f"{stem}.crt", f"{stem}.key", f"{stem}.pem", f"{stem}.pub")
    )
    dropped = {*_OF_OLD_MACHINES, *keys}
    files = {path: content for path, content in saved.files.items() if path not in dropped}
    return replace(saved, files=files, known_hosts="")


def replaced(env: str, saved: Snapshot) -> dict[str, bytes]:
    """Return the folder's files that `write` would set aside. Those that an operator gave and no run has sent stay."""
    ours, sent = shared_files.read(env), shared_files.base(env).sums
    sums = shared_files.sums(ours)
    return {
        path: content
        for path, content in ours.items()
        if content != saved.files.get(path)
        and path != unfinished_restore.FILE
        and not (path.startswith("secrets/") and shared_files.is_supplied(path) and sums[path] != sent.get(path))
    }


def write(env: str, saved: Snapshot) -> Path | None:
    """Give the folder the files and the revision of `saved`. Return where the old files are. It can be repeated."""
    folder, old = paths.state_dir(env), replaced(env, saved)
    aside = shared_files.set_aside(env, old) if old else None
    files = {path: content for path, content in saved.files.items() if path != unfinished_restore.FILE}
    for path in old:
        (folder / path).unlink()
    for path, content in files.items():
        if not (folder / path).exists():
            shared_files.put(folder, path, content)
    shared_files.keep(env, replace(saved, files=files).base)
    return aside


def give(env: str, secrets: Mapping[str, bytes]) -> None:
    """Write secrets that the operator has supplied, by name. Other values of them go to `set-aside/`."""
    ours, wanted = shared_files.read(env), {f"secrets/{name}": value for name, value in secrets.items()}
    differing = [path for path, value in wanted.items() if ours.get(path, b"").strip() != value.strip()]
    if old := {path: ours[path] for path in differing if path in ours}:
        shared_files.set_aside(env, old)
    for path in differing:
        shared_files.put(paths.state_dir(env), path, wanted[path])
