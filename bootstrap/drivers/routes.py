"""Tell the tunnel which nodes are reached through SSH: existing hosts, and with `ssh_only` also our own machines."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address
from typing import Any

from bootstrap import drivers
from bootstrap.base.errors import UnreachableError
from bootstrap.ssh import packet_filter, tunnel
from bootstrap.ssh.tunnel.ways import Host, Way
from bootstrap.topology import edge_address, firewall, parts
from bootstrap.topology.model import Cluster, Machine, Node

FEW_NODES = 32  # with more, neighbours ask the agents whether they answer
_NEIGHBOURS = 3


def use(cluster: Cluster) -> None:
    """Send this process's connections to the environment through SSH from now on. Nothing is opened yet."""
    existing = parts.existing(cluster)
    finders = {node.name: partial(_machine, replace(existing, nodes=(node,)), node) for node in existing.nodes}
    if packet_filter._admits_no_computer(cluster):
        created = parts.created(cluster)
        finders |= {node.name: partial(_machine, created, node) for node in created.nodes}
    hosts = {
        node.name: Host(node.name, str(node.address), finders[node.name])
        for node in cluster.nodes
        if node.name in finders and not _is_this_computer(node)
    }

    def having(*roles: str) -> list[Host]:
        names = dict.fromkeys(node.name for role in roles for node in cluster.with_role(role))
        return [hosts[name] for name in names if name in hosts]

    neighbours = having(*firewall._NEIGHBOURS)[:_NEIGHBOURS]
    ways = {host.address: Way(host, neighbours, bool(neighbours) and len(hosts) > FEW_NODES) for host in hosts.values()}
    common = edge_address.given(cluster.settings)
    if edges := having(edge_address.ROLE):  # an edge comes last: it reaches its own address in any network
        ways[common] = Way(None, [*(host for host in neighbours if host not in edges), *edges])
    tunnel.route(cluster.env, ways, {common, *(str(node.address) for node in cluster.nodes)} - ways.keys())


def log_in(cluster: Cluster) -> None:
    """Log in at once wherever a look at the whole environment needs it, so that silent nodes cost their time once."""
    use(cluster)
    many = len(cluster.nodes) > FEW_NODES
    tunnel.log_in(str(node.address) for node in cluster.nodes if not (many and "mesos-agent" in node.roles))


def recorded(cluster: Cluster, name: str, facts: Mapping[str, Any]) -> AbstractContextManager[None]:
    """Return a block in which a former node's address leads to the host of its record, with the recorded keys."""
    node = Node(name, IPv4Address(facts["address"]), ())
    if _is_this_computer(node):
        return nullcontext()
    settings = {**cluster.driver_settings, "hosts": {name: {**facts["host"], "host_key": facts.get("host_keys")}}}
    former = replace(cluster, driver="ssh", driver_settings=settings, nodes=(node,))
    return tunnel.visit(Host(name, str(node.address), partial(_machine, former, node)))


def _is_this_computer(node: Node) -> bool:
    return node.address.is_loopback


def _machine(part: Cluster, node: Node) -> Machine:
    for machine in drivers.get(part).machines():
        if machine.node == node.name:
            return machine
    raise UnreachableError(f"the machine of {node.name} does not run", next_step="bootstrap cluster --only machines")
