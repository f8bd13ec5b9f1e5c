"""Derive how people reach the platform and its applications: host names at the edge, and URLs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from bootstrap.topology.model import CA_FILE, Cluster

INGRESS = "ingress"
LOOPBACK = "localhost"  # every name below it leads to the operator's machine
_WITH_SESSIONS = ("registry",)  # the requests of an upload must reach the same node


def domains(cluster: Cluster) -> tuple[str, ...]:
    """Return the domains of all host names at the edge. In labs, `localhost` works without any DNS."""
    return (cluster.domain, LOOPBACK) if cluster.lab else (cluster.domain,)


def hosts(cluster: Cluster) -> tuple[str, ...]:
    """Return the host names of the platform itself."""
    return tuple(host for route in routes(cluster).values() for host in route["hosts"])


def routes(cluster: Cluster) -> dict[str, dict[str, Any]]:
    """Return the routes that every edge has without applications, by role: `FixedRoute` of the router's settings."""
    found: dict[str, dict[str, Any]] = {}
    for role in cluster.roles.values():
        nodes = cluster.with_role(role.name)
        if role.site and nodes:
            found[role.name] = {
                "hosts": [f"{role.site.name}.{domain}" for domain in domains(cluster)],
                "servers": {
                    f"{node.name}.{cluster.domain}": f"{node.address}:{role.site.port.number}" for node in nodes
                },
                "ca": CA_FILE,
                "url": url(cluster, role.site.name),
                "health": role.site.health,
            }
            if role.name in _WITH_SESSIONS and nodes[1:]:
                found[role.name]["one_at_a_time"] = True
    return found


def url(cluster: Cluster, name: str, *, scheme: str = "https") -> str:
    """Return the URL of NAME at the edge, for the operator's machine. Labs publish the edge's ports there."""
    outside = published(cluster, INGRESS, scheme)
    return f"{scheme}://{name}.{LOOPBACK}:{outside}" if outside else f"{scheme}://{name}.{cluster.domain}"


def published(cluster: Cluster, role: str, port: str) -> int | None:
    """Return the loopback port of the operator's machine that leads to a port of the role, if a lab publishes it."""
    found = (_outside(cluster, node.name, cluster.port(role, port)) for node in cluster.with_role(role))
    return next(filter(None, found), None)


def redirect_ports(cluster: Cluster) -> dict[str, int]:
    """Return the published HTTP ports of the edges, each with the HTTPS port to which it redirects a browser."""
    found = {}
    for node in cluster.with_role(INGRESS):
        http, https = (_outside(cluster, node.name, cluster.port(INGRESS, name)) for name in ("http", "https"))
        if http and (https := https or published(cluster, INGRESS, "https")):
            found[str(http)] = https
    return found


def _outside(cluster: Cluster, node: str, port: int) -> int | None:
    mappings: Mapping[str, Sequence[str]] = cluster.driver_settings.get("publish") or {}
    for mapping in mappings.get(node, ()):
        _, outside, inside = mapping.partition("/")[0].split(":")
        if int(inside) == port and outside:
            return int(outside)
    return None
