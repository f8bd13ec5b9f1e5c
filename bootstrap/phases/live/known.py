"""Remember the nodes that were set up, and describe the environment as it runs with those that leave."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from ipaddress import IPv4Address

from bootstrap.drivers import ssh_access
from bootstrap.phases import Context
from bootstrap.state import node_records
from bootstrap.state.node_records import NODES
from bootstrap.topology import parts
from bootstrap.topology.model import Cluster, Node


def remember(context: Context) -> tuple[str, ...]:
    """Record the nodes that have a machine. Return a warning if recorded ones are missing in the topology."""
    cluster = context.cluster
    keys = {machine.node: machine.host_keys for machine in context.machines if machine.node not in context.absent}
    entries, existing = ssh_access.own(cluster), {node.name for node in parts.existing(cluster).nodes}
    records = {
        node.name: {
            "address": str(node.address),
            "roles": list(node.roles),
            "zookeeper_id": node.zookeeper_id,
            "host": _access(entries.get(node.name, {})) if node.name in existing else None,
            "host_keys": list(keys[node.name]),
        }
        for node in cluster.nodes
        if node.name in keys
    }
    node_records.update(cluster.env, NODES, records)
    deleted = " ".join(sorted(node_records.read(cluster.env, NODES).keys() - {node.name for node in cluster.nodes}))
    return (f"no longer in the topology, but not removed yet: bootstrap node remove {deleted}",) if deleted else ()


def _access(entry: Mapping[str, object]) -> dict[str, object]:
    """Return an entry of `driver.hosts` without its host key. The record has the verified keys."""
    return {key: value for key, value in entry.items() if key != "host_key"}


def as_it_runs(cluster: Cluster, names: Collection[str]) -> Cluster:
    """Return the cluster with the recorded address, roles and SSH access of `names`, also if they were deleted."""
    records = {name: facts for name, facts in node_records.read(cluster.env, NODES).items() if name in names}
    nodes, hosts = {node.name: node for node in cluster.nodes}, dict(ssh_access.own(cluster))
    for name, facts in records.items():
        roles = tuple(role for role in facts["roles"] if role in cluster.roles)
        nodes[name] = Node(name, IPv4Address(facts["address"]), roles, facts["zookeeper_id"])
        hosts.pop(name, None)
        if facts["host"] is not None:  # only the recorded keys: another machine may have its address by now
            hosts[name] = {**facts["host"], "host_key": facts["host_keys"]}
    settings = {**cluster.driver_settings, "hosts": hosts} if records else cluster.driver_settings
    return replace(cluster, nodes=tuple(nodes.values()), driver_settings=settings)
