"""Keep a copy of the pinned settings that the nodes have, for `validate` and for the time without an admin node."""

from __future__ import annotations

from bootstrap.state import node_records
from bootstrap.topology import backup, release_record
from bootstrap.topology.model import Cluster
from bootstrap.topology.pinned import changes
from bootstrap.topology.pinned.changes import Given

_ALL = "*"  # the values are the same for all nodes
_DESTINATION = "utopia-backup.destination"  # not pinned: a change only causes a warning


def read(env: str) -> Given | None:
    """Return the copy, or None if no run has changed a node. Releases up to 0.3.0 recorded no values."""
    if release_record.read(env) is None:
        return None
    return Given(node_records.read(env, node_records.PINNED).get(_ALL, {}), node_records.read(env, node_records.NODES))


def keep(cluster: Cluster) -> None:
    """Record the values that the nodes get now."""
    values = changes.wanted(cluster) | {_DESTINATION: backup.named(cluster.settings)}
    node_records.update(cluster.env, node_records.PINNED, {_ALL: values})


def warnings(cluster: Cluster) -> list[str]:
    """Return a warning if the backups' destination differs from that of the last run."""
    old = given.values.get(_DESTINATION) if (given := read(cluster.env)) else None
    if not old or old == backup.named(cluster.settings):
        return []
    return [f"{_DESTINATION} has changed: existing backups stay at {old}, and are no longer listed or removed"]
