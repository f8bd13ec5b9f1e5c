"""Split an environment: a driver creates some of its machines, and the others are existing hosts."""

from __future__ import annotations

from dataclasses import replace

from bootstrap.topology import engines, ranges
from bootstrap.topology.model import Cluster


def created(cluster: Cluster) -> Cluster:
    """Return the environment with only the nodes whose machines its driver creates. Driver ssh creates none."""
    existing = _existing(cluster)
    return replace(cluster, nodes=tuple(node for node in cluster.nodes if node.name not in existing))


def existing(cluster: Cluster) -> Cluster:
    """Return the environment with only the nodes that are existing hosts, as one with driver ssh."""
    existing = _existing(cluster)
    return replace(cluster, driver="ssh", nodes=tuple(node for node in cluster.nodes if node.name in existing))


def in_lab(cluster: Cluster) -> frozenset[str]:
    """Return the nodes that share a kernel with others."""
    sharing = (part for part in (created(cluster), existing(cluster)) if part.lab and not engines.uses_boxes(part))
    return frozenset(node.name for part in sharing for node in part.nodes)


def _existing(cluster: Cluster) -> frozenset[str]:
    """Return the names of existing hosts: all nodes with driver ssh, else those in `driver.hosts`."""
    if cluster.driver == "ssh":
        return frozenset(node.name for node in cluster.nodes)
    return frozenset(name for pattern in cluster.driver_settings.get("hosts") or {} for name in ranges.expand(pattern))
