"""Choose how ZooKeeper's Java runs: with little memory, or with short pauses and the fastest code."""

from __future__ import annotations

from bootstrap.topology import trees
from bootstrap.topology.model import Cluster, Node

_FEW_AGENTS = 50  # the small collector stops the server for a time that grows with its data


def is_small(cluster: Cluster, node: Node) -> bool:
    """Return whether the node has a member whose heap grows only with its data. An operator's own tuning stays."""
    if trees.ROLE not in node.roles:
        return False
    own = cluster.settings.get(trees.ROLE, {})
    options = " ".join(map(str, own.get("java_options", ())))
    if node.compact:
        return "GC" not in options  # Java does not start with two collectors
    return "heap" not in own and "-X" not in options and len(cluster.with_role("mesos-agent")) <= _FEW_AGENTS
