"""Derive the names of the platform's registry for container images."""

from __future__ import annotations

from typing import Any

from bootstrap.topology import console, sites
from bootstrap.topology.model import Cluster

ROLE = "registry"
STORAGE_PORT = 5001  # of docker-registry, on loopback and without a login
PULL = {"user": "agent", "secret": "registry-pull"}  # the login of the Mesos agents, which may only pull
BACKUP = {"user": "backup", "secret": "registry-backup"}  # that of the role backup, which pushes in a restore


def of(cluster: Cluster) -> dict[str, Any]:
    """Return the pillar data of the registry, or {} if no node has it.

    `pull`: the name for the nodes, which find `host` in their hosts file. `push`: the name for developers. Labs publish
    the port on loopback, where Docker accepts a registry without any configuration.
    """
    site = cluster.roles[ROLE].site if cluster.with_role(ROLE) else None
    if site is None:
        return {}
    host = f"{site.name}.{cluster.domain}"
    outside = sites.published(cluster, ROLE, site.port.name)
    backup = {"backup": BACKUP} if cluster.with_role("backup") else {}
    return {
        "host": host,
        "address": str(cluster.with_role(ROLE)[0].address),  # for `plan --json`, and the site's own states
        "addresses": [str(node.address) for node in cluster.with_role(ROLE)],
        "port": site.port.number,
        "pull": f"{host}:{site.port.number}",
        "storage_port": STORAGE_PORT,
        "push": f"127.0.0.1:{outside}" if outside else host,
        "logins": {"zookeeper": console.LOGIN, "pull": PULL, **backup},
    }
