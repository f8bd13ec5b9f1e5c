"""Name a damaged store and its way back. Nodes recognize the damage: see salt/_modules/{log_cause,elasticsearch}.py."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Sequence

from bootstrap.base import paths
from bootstrap.topology import backup
from bootstrap.topology.model import Cluster
from bootstrap.topology.stores import INDEX, MASTER, ZOOKEEPER, folders
from utopia.model.names import some

_DAMAGED, _EMPTY = "its store is damaged", "its store has no cluster"
_LOST_INDICES = re.compile(r"no member has an intact copy of ([\w.,@+-]+)")
_DAMAGED_SHARDS = re.compile(r"^its store has damaged shards of ([\w.,@+-]+)", re.MULTILINE)
_PAGE = "operate/incidents.md#a-damaged-store"


def of_quotes(cluster: Cluster, quotes: Iterable[tuple[str, str, str]]) -> tuple[str, str] | None:
    """Return the cause and the next step if a store is damaged. `quotes`: node, unit, and lines of its journal."""
    found: dict[str, dict[str, None]] = {}
    for node, unit, quote in quotes:
        lines = quote.splitlines()
        # One of several members is empty until it has found the others.
        if _DAMAGED in lines or (_EMPTY in lines and len(cluster.with_role(INDEX)) == 1):
            found.setdefault(unit, {})[node] = None
    for unit, way_back in ((ZOOKEEPER, _way_of_zookeeper), (MASTER, _way_of_master), (INDEX, _way_of_index)):
        if nodes := list(found.get(unit, ())):
            place = " and ".join(folders(cluster, unit))
            cause = f"the store of {unit} is damaged on {some(nodes)}, in {place}; no run can write it again"
            return cause, f"{way_back(cluster, nodes)} ({paths.doc(_PAGE)})"
    return None


def of_indices(cluster: Cluster, comments: Sequence[str]) -> tuple[str, str] | None:
    """Return the cause and the next step if a node's comment reports indices without an intact copy."""
    lost = next(filter(None, map(_LOST_INDICES.search, comments)), None)
    if not lost and len(cluster.with_role(INDEX)) == 1:  # otherwise, another member may have a copy
        lost = next(filter(None, map(_DAMAGED_SHARDS.search, comments)), None)
    if not lost:
        return None
    cause = f"the store of {INDEX} is damaged in {folders(cluster, INDEX)[0]}, and has no intact copy of {lost[1]}"
    step = f"give up their lines with `es DELETE /{lost[1]}`, then bootstrap cluster"
    return cause, f"{step}; a backup may have them ({paths.doc(_PAGE)})"


def set_aside(unit: str, places: Sequence[str]) -> str:
    """Return the shell's command that empties a store, and deletes nothing. A folder may be a mount point."""
    move = 'find "$f" -mindepth 1 -maxdepth 1 ! -name "set-aside-*" ! -name lost+found -exec mv -t "$a" {} +'
    each = f'a="$f/set-aside-$(date +%s)"; mkdir "$a" && {move}'
    return f"systemctl stop {unit} && for f in {shlex.join(places)}; do {each}; done"


def _way_of_zookeeper(cluster: Cluster, nodes: Sequence[str]) -> str:
    if _has_majority_without(cluster, ZOOKEEPER, nodes):
        return f"the other members have the data: install {nodes[0]} anew, then bootstrap node replace {nodes[0]}"
    if cluster.with_role(backup.ROLE):
        return "bootstrap restore --part zookeeper; it loses the changes since the newest backup"
    command = set_aside(ZOOKEEPER, folders(cluster, ZOOKEEPER))
    return (
        f"without a backup, releases and secrets are lost: run `{command}` as root on each member; "
        "then bootstrap cluster; when it reports the loss, bootstrap recovery --anew"
    )


def _way_of_master(cluster: Cluster, nodes: Sequence[str]) -> str:
    command = set_aside(MASTER, folders(cluster, MASTER))
    if _has_majority_without(cluster, MASTER, nodes):
        return f"while the other masters work, run `{command}` as root on {nodes[0]}, then bootstrap cluster"
    return f"run `{command}` as root on each master, then bootstrap cluster; the agents register again"


def _way_of_index(cluster: Cluster, nodes: Sequence[str]) -> str:
    step = f"run `{set_aside(INDEX, folders(cluster, INDEX))}` as root on {nodes[0]}, then bootstrap cluster"
    if _has_majority_without(cluster, INDEX, nodes):
        return f"while the other members work, {step}; it copies their logs"
    if len(cluster.with_role(INDEX)) == 1:
        return f"{step}; the index starts empty, and only a backup has the old logs"
    return "the other members are no majority: put your own copy of that folder back, then bootstrap cluster"


def _has_majority_without(cluster: Cluster, role: str, nodes: Sequence[str]) -> bool:
    members = len(cluster.with_role(role))
    return members - len(nodes) > members / 2
