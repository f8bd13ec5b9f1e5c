"""Try the ports of a node from outside. Through SSH, the node would see itself as the caller, and accept."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from bootstrap.drivers.ssh import SshDriver
from bootstrap.health.net import open_ports
from bootstrap.ssh.packet_filter import own_address
from bootstrap.topology import firewall, parts
from bootstrap.topology.model import Cluster, Node


def wrongly_open(cluster: Cluster, node: Node, listening: Collection[int]) -> list[int]:
    """Return the listening ports that accept this computer, although only nodes may call them. No data is sent."""
    if not _is_at_its_address(cluster, node) or own_address(node) in {str(each.address) for each in cluster.nodes}:
        return []
    targets = [(str(node.address), port) for port in firewall.closed_to_operators(cluster, node) if port in listening]
    return [port for (_address, port), why in open_ports(targets, direct=True).items() if not why]


def _is_at_its_address(cluster: Cluster, node: Node) -> bool:
    """Return whether SSH finds the node at its own address. If not, that address may be another machine's here."""
    existing = parts.existing(cluster)
    if node not in existing.nodes:
        return True
    (machine,) = SshDriver(replace(existing, nodes=(node,))).machines()
    return machine.through is None and machine.address == str(node.address)
