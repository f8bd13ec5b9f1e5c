"""The guide's three hosts, with two nodes for alerts, the registry and backups."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from samples.more_topologies import one_host

_EVERYWHERE = ["zookeeper", "mesos-master", "marathon", "elasticsearch", "console", "docker", "mesos-agent", "ingress"]
_TWICE = ["alerts", "registry"]


def three_hosts(folder: Path, **settings: Any) -> str:
    """Write the topology of admin-1, control-1 and control-2, and return its path."""
    own = {"admin-1": ["admin", *_TWICE], "control-1": _TWICE, "control-2": []}
    nodes = {
        name: {"address": f"10.0.0.{10 + number}", "roles": [*roles, *_EVERYWHERE], "zookeeper_id": number}
        for number, (name, roles) in enumerate(own.items(), 1)
    }
    settings["utopia-backup"] = {"destination": "s3:https://s3.example.com/backups"}
    return one_host(folder, nodes=nodes, network="10.0.0.0/24", settings=settings)
