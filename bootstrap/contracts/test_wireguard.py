"""Check role wireguard: the nodes reach each other through the tunnel, and in no other way."""

from __future__ import annotations

import shlex
from collections.abc import Callable

from testinfra.host import Host

from bootstrap.contracts.node_facts import Facts, not_running
from bootstrap.contracts.settling import settles
from bootstrap.topology import wireguard
from bootstrap.topology.model import Cluster, Node


def test_service(facts: Facts) -> None:
    """The service that keeps the tunnel runs, and starts at boot"""
    wrong = not_running(facts, [wireguard.SERVICE])
    assert not wrong, "; ".join(wrong)


@settles
def test_encrypted(node: Node, cluster: Cluster, hosts: Callable[[str], Host]) -> None:
    """Every node answers packets of the full size through the tunnel, and rules drop unencrypted ones"""
    done = hosts(node.name).run(shlex.join([wireguard.CONTROL, "check", *(each.name for each in cluster.nodes)]))
    assert done.rc == 0, done.stderr.strip()
