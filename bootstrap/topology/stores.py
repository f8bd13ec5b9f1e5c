"""Locate the stores of the services whose members copy each other."""

from __future__ import annotations

from bootstrap.topology import component_settings
from bootstrap.topology.model import Cluster

ROLES = ZOOKEEPER, MASTER, INDEX = "zookeeper", "mesos-master", "elasticsearch"  # also their components and units


def folders(cluster: Cluster, role: str) -> list[str]:
    """Return the folders of a member's store."""
    own = component_settings.of(cluster, role)
    if role == MASTER:
        return [own["flags"]["work_dir"]]
    return list(dict.fromkeys([own["data_dir"], *([own["log_dir"]] if role == ZOOKEEPER else [])]))
