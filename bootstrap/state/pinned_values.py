"""Keep a copy of the pinned settings that the nodes have, for `validate` and for the time without an admin node."""

from __future__ import annotations

from bootstrap.state import node_records
from bootstrap.topology import release_record
from bootstrap.topology.model import Cluster
from bootstrap.topology.pinned import changes
from bootstrap.topology.pinned.changes import Given

_ALL = "*"  # the values are the same for all nodes


def read(env: str) -> Given | None:
    """Return the copy, or None if no run has changed a node. Releases up to 0.3.0 recorded no values."""
    if release_record.read(env) is None:
        return None
    return Given(node_records.read(env, node_records.PINNED).get(_ALL, {}), node_records.read(env, node_records.NODES))


def keep(cluster: Cluster) -> None:
    """Record the values that the nodes get now."""
    node_records.update(cluster.env, node_records.PINNED, {_ALL: changes.wanted(cluster)})
