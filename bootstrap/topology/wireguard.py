"""Derive what all nodes need to encrypt the traffic between them."""

from __future__ import annotations

from typing import Any

from bootstrap.topology import component_settings, edge_address
from bootstrap.topology.model import Cluster

ROLE = COMPONENT = "wireguard"
CONTROL = "/usr/lib/utopia/wireguard/control.py"  # services/node/wireguard
SERVICE = "utopia-wireguard"
TUNNELS = ("even-keys", "odd-keys")  # ports of the role. Only a rotation uses both


def is_on(cluster: Cluster) -> bool:
    """Return whether the topology asks for encryption."""
    return bool(cluster.with_role(ROLE))


def of(cluster: Cluster) -> dict[str, Any]:
    """Return the nodes' configuration, without its members."""
    return {
        "network": str(cluster.network),
        "ports": [cluster.port(ROLE, name) for name in TUNNELS],
        "echo": cluster.port(ROLE, "echo"),
        "mtu": component_settings.of(cluster, COMPONENT)["mtu"],
        "common": edge_address.given(cluster.settings),
        "edges": [str(node.address) for node in cluster.with_role(edge_address.ROLE)],
    }
