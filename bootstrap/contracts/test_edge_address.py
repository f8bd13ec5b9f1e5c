"""Check role edge-address: one edge has the common address, it serves there, and the others could take it."""

from __future__ import annotations

from collections.abc import Callable

from testinfra.host import Host

from bootstrap.base import paths
from bootstrap.contracts.node_facts import SECONDS
from bootstrap.contracts.settling import settles
from bootstrap.health import edge_address as health
from bootstrap.health.net import get
from bootstrap.topology import edge_address, sites
from bootstrap.topology.model import Cluster, Node


@settles
def test_ready(node: Node, cluster: Cluster) -> None:
    """It holds the common address, or could take it"""
    problem = health.report(cluster, str(node.address), SECONDS).problem
    assert not problem, problem


@settles
def test_one_holder(cluster: Cluster, hosts: Callable[[str], Host]) -> None:
    """Exactly one edge has the common address on an interface"""
    address = edge_address.given(cluster.settings)
    show = f"ip -4 -oneline address show to {address}/32"
    holders = [node.name for node in cluster.with_role(edge_address.ROLE) if hosts(node.name).check_output(show)]
    assert holders, f"no edge has {address}"
    assert len(holders) == 1, f"{', '.join(holders)} have it: let VRRP (IP protocol 112) pass between them"


@settles
def test_answers(cluster: Cluster) -> None:
    """An edge of this environment answers at the common address, with a certificate for it"""
    address, ca = edge_address.given(cluster.settings), paths.state_dir(cluster.env) / "ca" / "ca.crt"
    answer = get(address, cluster.port(sites.INGRESS, "https"), "/utopia-status", ca=ca, seconds=SECONDS)
    assert answer.status < 500, f"{address} answers {answer.status}"
