"""List the platform's stores, and locate their files."""

from __future__ import annotations

import shlex

from bootstrap.topology import component_settings
from bootstrap.topology.model import Cluster

ROLES = ZOOKEEPER, MASTER, INDEX = "zookeeper", "mesos-master", "elasticsearch"  # their members copy each other
PROMETHEUS, REGISTRY = "prometheus", "registry"
NAMES = (*ROLES, PROMETHEUS, REGISTRY)
PROGRAM = "/usr/lib/utopia/store-check/store_check.py"  # services/node/store_check


def role(store: str) -> str:
    """Return the role whose nodes have a store."""
    return "alerts" if store == PROMETHEUS else store


def unit(store: str) -> str:
    """Return the unit of a store, which is also its component."""
    return "utopia-registry" if store == REGISTRY else store


def nodes(cluster: Cluster, store: str) -> list[str]:
    """Return the nodes that have a store."""
    return [node.name for node in cluster.with_role(role(store))]


def folders(cluster: Cluster, store: str) -> list[str]:
    """Return the folders of a member's store."""
    if store == PROMETHEUS:
        return ["/var/lib/prometheus"]
    own = component_settings.of(cluster, unit(store))
    if store == MASTER:
        return [own["flags"]["work_dir"]]
    return list(dict.fromkeys([own["data_dir"], *([own["log_dir"]] if store == ZOOKEEPER else [])]))


def command(cluster: Cluster, store: str, verb: str, *options: str) -> str:
    """Return a call of the nodes' program, for root's shell."""
    return shlex.join(["/usr/bin/python3", "-B", PROGRAM, verb, unit(store), *folders(cluster, store), *options])
