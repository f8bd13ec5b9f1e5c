"""The production topology of pillar/env/prod with one node of each kind, at addresses of a test network.

It has the roles that prod names, with the sizes of a lab. The cluster `local` has three control nodes.
"""

from __future__ import annotations

from ipaddress import IPv4Network
from typing import Any

import yaml

from bootstrap.base import paths
from bootstrap.topology import backup, config

DROPPED = ("production", "driver")
SETTINGS: dict[str, Any] = {
    "haproxy": {"max_connections": 4000},  # fits the limit of open files of a CI machine
    "zookeeper": {"heap": "192m"},
    "elasticsearch": {
        "heap": "512m",
        "java_options": ["-XX:TieredStopAtLevel=1"],
        "lab_pretend_open_files": True,  # a container may have no more open files than its host's engine
        "config": {"node.store.allow_mmap": False},  # vm.max_map_count belongs to the host
    },
}
RESOURCES = {"cpus": "2", "mem": "1024", "disk": "4096", "ports": "[31000-31999]"}


def topology(network: str) -> dict[str, Any]:
    """Return the topology without `driver`. Nodes are in the order of prod, at .10, .11, ... of `network`."""
    prod = yaml.safe_load((paths.PILLAR / "env" / "prod" / "cluster.yaml").read_text())
    small = {key: value for key, value in prod.items() if key not in DROPPED}
    addresses = iter(list(IPv4Network(network).hosts())[9:])
    nodes: dict[str, Any] = {}
    kinds: set[str] = set()
    for node in config.load("prod").nodes:
        kind = node.name.partition("-")[0]
        if kind in kinds:
            continue
        kinds.add(kind)
        roles = [role for role in node.roles if role not in (*prod["everywhere"], backup.ROLE)]  # no file may name it
        entry: dict[str, Any] = {"address": str(next(addresses)), "roles": roles}
        entry |= {"zookeeper_id": node.zookeeper_id} if node.zookeeper_id else {}
        entry |= {"attributes": dict(node.attributes), "resources": RESOURCES} if "mesos-agent" in node.roles else {}
        nodes[node.name] = entry
    return {**small, "domain": "bare.utopia", "network": network, "nodes": nodes, "settings": dict(SETTINGS)}
