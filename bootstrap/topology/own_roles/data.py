"""Derive which folders of the site's roles a backup saves, and how the backup service reaches them."""

from __future__ import annotations

from typing import Any

from bootstrap.topology import component_settings
from bootstrap.topology.model import ADMIN_ROLE, CA_FILE, Cluster, Node, Role

COMPONENT, PORT = "role-data", 845  # applications get no port below 1024
CONFIG, PROGRAM = "/etc/utopia-role-data", "/usr/lib/utopia/role-data.pyz"


def folders(cluster: Cluster, role: Role) -> list[str]:
    """Return the saved folders of a role. A setting may name each."""
    settings = {role.name: component_settings.of(cluster, role.name)} if role.saved else {}
    return [path if path.startswith("/") else component_settings.at(settings, path) for path in role.saved]


def of_backup(cluster: Cluster) -> list[dict[str, str]]:
    """Return the setting `roles` of the backup service."""
    return [
        {"role": role.name, "node": node.name, "address": f"{node.address}:{PORT}", "path": path}
        for role in cluster.own_roles
        for node in cluster.with_role(role.name)
        for path in folders(cluster, role)
    ]


def of_node(cluster: Cluster, node: Node) -> dict[str, Any]:
    """Return the pillar data of a node, or nothing if it has no such folders."""
    config = {
        "ca": CA_FILE,
        "certificate": f"{CONFIG}/node.crt",
        "key": f"{CONFIG}/node.key",
        "client": str(cluster.with_role(ADMIN_ROLE)[0].address),
        "folders": [path for name in node.roles for path in folders(cluster, cluster.roles[name])],
    }
    return {"role_data": {"port": PORT, "config": config}} if config["folders"] else {}
