"""Build topologies that pillar/env does not have. Tests that render states derive them from production."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from bootstrap.base import paths

ORIGINALS = {
    "marathon": "marathon",
    "ingress": "bamboo",
    "elasticsearch": "elasticsearch",
    "logs": "fluentd",
    "monitoring": "newrelic",
}


def with_originals(folder: Path, settings: Mapping[str, Any] | None = None) -> str:
    """Write production with the original programs, which need an operator's files and an account: `originals`."""
    document = _production()
    document["nodes"]["admin-1"]["roles"] = ["admin"]  # New Relic has alerts of its own
    document["nodes"]["control-1"]["roles"] = [*document["nodes"]["control-2"]["roles"]]
    return _write(folder, "originals", document | {"providers": ORIGINALS, "settings": settings or {}})


def with_aggregators(folder: Path, settings: Mapping[str, Any] | None = None) -> str:
    """Write a small production whose shippers send to two aggregators: environment `aggregators`.

    Its nodes have no packet filter of ours.
    """
    document = _production()
    nodes = {name: document["nodes"][name] for name in ("admin-1", "control-1", "control-2", "control-3")}
    nodes["agent-01"] = document["nodes"]["agent-[01:12]"] | {"address": "10.20.1.1"}
    for name in ("control-1", "control-2", "control-3"):
        nodes[name]["roles"].remove("console")  # it needs an edge
    for name in ("control-1", "control-2"):
        nodes[name]["roles"].append("log-aggregator")
    settings = {"firewall": {"enabled": False}, **(settings or {})}
    changes = {"providers": {"logs": "fluentd"}, "nodes": nodes, "settings": settings}
    return _write(folder, "aggregators", document | changes)


def with_backup(folder: Path, settings: Mapping[str, Any] | None = None) -> str:
    """Write production with a destination for backups: environment `backed`. `settings`: those of utopia-backup.

    It also has ACME, a common address and WireGuard, so that one more environment covers these optional parts.
    """
    own = settings or {"destination": "s3:https://s3.example.com/backups/prod", "log_index": True}
    router = {"acme": {"server": "https://acme.example.com/directory"}}
    every = {"utopia-backup": dict(own), "utopia-router": router, "edge-address": {"address": "10.20.0.30"}}
    every["wireguard"] = {"enabled": True}
    return _write(folder, "backed", _production() | {"settings": every})


def one_host(folder: Path, **changes: Any) -> str:
    """Write production with all its roles on admin-1: environment `one`. `changes`: other keys of the file."""
    document = _production()
    roles = dict.fromkeys(role for node in document["nodes"].values() for role in node["roles"])
    del roles["failover-store"]  # a standby needs a second host
    nodes = {"admin-1": {"address": "172.30.10.21", "roles": list(roles), "zookeeper_id": 1}}
    settings = {"artifact-server": {"salt_api_port": 8001}, **changes.pop("settings", {})}
    return _write(
        folder, "one", document | {"network": "172.30.10.0/24", "nodes": nodes, "settings": settings} | changes
    )


def with_settings(folder: Path, settings: Mapping[str, Any]) -> str:
    """Write production with these settings: environment `changed`."""
    return _write(folder, "changed", _production() | {"settings": dict(settings)})


def _production() -> dict[str, Any]:
    return dict(yaml.safe_load((paths.PILLAR / "env/prod/cluster.yaml").read_text()))


def _write(folder: Path, name: str, document: Mapping[str, Any]) -> str:
    path = folder / name / "cluster.yaml"
    path.parent.mkdir(exist_ok=True)
    path.write_text(yaml.safe_dump(dict(document)))
    return str(path)
