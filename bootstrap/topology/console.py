"""Derive what the console must know: its own address, and the services that it uses."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from bootstrap.topology import component_settings, sites
from bootstrap.topology.model import CA_FILE, Cluster

ROLE, COMPONENT = "console", "utopia-console"
LOGIN = {"user": "console", "secret": "zookeeper-console"}  # in ZooKeeper
CLIENT_SECRET = "given-login-client-secret"  # noqa: S105 - its name. For the company's OpenID provider


@dataclass(frozen=True, slots=True)
class _Used:
    """A service that the console uses. `secret`: the login that it needs; providers without that secret need none."""

    role: str
    port: str
    secret: str
    user: str = "operator"
    scheme: str = ""  # depends on the provider


_SERVICES = {
    "marathon": _Used("marathon", "http", "marathon-operator"),
    "router": _Used(sites.INGRESS, "api", "router-api"),
    "mesos": _Used("mesos-master", "http", "mesos-reader", "reader"),
    "index": _Used("elasticsearch", "http", "elasticsearch-reader", "reader", "https"),
    "metrics": _Used("alerts", "prometheus", "prometheus-operator", scheme="https"),
    "images": _Used("registry", "https", "registry-pull", "agent", "https"),
    "failover_store": _Used("failover-store", "gate", "failover-operator", scheme="https"),
    "backup": _Used("backup", "https", "", scheme="https"),  # the console shows its certificate
}


def of(cluster: Cluster) -> dict[str, Any]:
    """Return the pillar data of the console, or {} if no node has it."""
    site = cluster.roles[ROLE].site if cluster.with_role(ROLE) else None
    if site is None:
        return {}
    return {
        "port": site.port.number,
        "url": sites.url(cluster, site.name),
        "apps_url": sites.url(cluster, "{name}", scheme="http" if cluster.lab else "https"),
        "app_domains": list(sites.domains(cluster)),
        "scheduler": cluster.roles["marathon"].provider,
        "ingress": cluster.roles[sites.INGRESS].provider,
        "services": {name: _service(cluster, used) for name, used in _SERVICES.items() if cluster.with_role(used.role)},
        "logins": {
            "zookeeper": LOGIN,
            **{n: {"user": u.user, "secret": u.secret} for n, u in _SERVICES.items() if _has_login(cluster, u)},
        },
    }


def unused_secrets(cluster: Cluster) -> set[str]:
    """Return the secrets of services that this environment lacks, or whose provider has no login."""
    unused = {used.secret for used in _SERVICES.values() if not _has_login(cluster, used)}
    return unused if component_settings.of(cluster, COMPONENT)["login"] else unused | {CLIENT_SECRET}


def _service(cluster: Cluster, used: _Used) -> dict[str, Any]:
    port, scheme = cluster.port(used.role, used.port), used.scheme or cluster.scheme(used.role, used.port)
    return {
        "urls": [f"{scheme}://{node.address}:{port}" for node in cluster.with_role(used.role)],
        "ca": CA_FILE if scheme == "https" else "",
    }


def _has_login(cluster: Cluster, used: _Used) -> bool:
    return bool(cluster.with_role(used.role)) and used.secret in cluster.roles[used.role].secrets
