"""Size the services of a compact node, which has many roles and little memory.

These sizes are for 4 GB. A larger machine adds a share of the rest (salt/_modules/machine.py).
"""

from __future__ import annotations

import re
from collections.abc import Collection

from bootstrap.topology import component_settings
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, Cluster, Node, Role

DISK_SHARE = 0.25  # of what its roles require on other nodes
SPARE_MIB = 1024  # at least, for applications and for runs of Salt
_WHOLE_PLATFORM = frozenset({ADMIN_ROLE, "zookeeper", "mesos-agent", "ingress"})
_INDEX = "elasticsearch"
_SMALL_HEAP, _FULL_HEAP = 224, 1024  # MiB, by provider; the role's `compact` and `memory` contain them
_OTHER_PROVIDER_MIB = 256  # if its role names no memory
_HEAP = re.compile(r"([0-9]{1,6})([mg])")


def by_default(roles: Collection[str]) -> bool:
    """Return whether a node with these roles is compact, unless the topology says otherwise."""
    return _WHOLE_PLATFORM.issubset(roles)


def kept(cluster: Cluster, node: Node) -> int:
    """Return the MiB that the system and the platform use on a compact node."""
    total = sum(_memory(cluster.roles[name]) for name in (BASE_ROLE, *node.roles))
    given = _HEAP.fullmatch(str(component_settings.at(cluster.settings, f"{_INDEX}.heap")).lower())
    if given and _INDEX in node.roles:
        total += int(given[1]) * (1024 if given[2] == "g" else 1) - _index_heap(cluster)
    return total


def pillar(cluster: Cluster, node: Node) -> dict[str, int]:
    """Return the sizes of a compact node in MiB."""
    return {"kept": kept(cluster, node), "index_heap": _index_heap(cluster)}


def _memory(role: Role) -> int:
    if role.requires.compact and role.provider == role.default_provider:
        return role.requires.compact
    return role.requires.memory or (_OTHER_PROVIDER_MIB if role.providers else 0)


def _index_heap(cluster: Cluster) -> int:
    role = cluster.roles[_INDEX]
    return _SMALL_HEAP if role.provider == role.default_provider else _FULL_HEAP
