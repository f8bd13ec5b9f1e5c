"""Derive the settings of the exporters and the targets of Prometheus from the role table.

Each node's exporter publishes its own metrics (`/metrics`) and those of other programs on the node (`/node`,
`/haproxy`, ...). So a node needs one port, one login and one certificate.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from bootstrap.topology.model import ADMIN_ROLE, Cluster, Node, salt_sleeps

EXPORTER_ROLE = "monitoring"
SERVER_ROLE = "alerts"
_LOGS_ROLE = "logs"  # if there are logs, the canary's lines are searched
_COUNTED = ("zookeeper", "mesos-master", "marathon", "failover-store")  # by alerts, if each has an exporter
LOCAL_PORTS = {"node": 9100, "elasticsearch": 9114}  # ports of Debian's exporters on loopback
SCRAPE_SECRET = "monitoring-scrape"  # noqa: S105 - its name


@dataclass(frozen=True, slots=True)
class _Source:
    """Metrics of a role. `secret`: the login that they need; nodes with the role have it."""

    role: str
    secret: str = ""
    user: str = "operator"


_MEMBER = _Source("elasticsearch", "elasticsearch-monitor", "monitor")
# Metrics that the exporter forwards: name of the path -> their source. Providers without that secret have none.
_RELAYS: Mapping[str, _Source] = {
    "node": _Source(EXPORTER_ROLE),
    "elasticsearch": _MEMBER,
    "haproxy": _Source("ingress"),
    "router": _Source("ingress", "router-api"),
    "marathon": _Source("marathon", "marathon-operator"),
    "backup": _Source("backup", "backup-operator"),
    "failover": _Source("failover-store", "failover-operator"),
}
# Metrics that the exporter reads itself, with the login in the file of that name.
_LOGINS: Mapping[str, tuple[_Source, ...]] = {
    "mesos": tuple(_Source(role, "mesos-reader", "reader") for role in ("mesos-master", "mesos-agent")),
    "elasticsearch": (_MEMBER,),
    "log-index": (_Source("elasticsearch", "elasticsearch-reader", "reader"),),
}


def of_node(cluster: Cluster, node: Node, secrets: Iterable[str]) -> dict[str, Any]:
    """Return the settings for the exporter of `node`, or {} if it has none."""
    known = set(secrets)
    if EXPORTER_ROLE not in node.roles or SCRAPE_SECRET not in known:
        return {}  # no exporter, or the provider has its own
    relays = [name for name, source in _RELAYS.items() if _available(source, node, known)]
    logins = {"scrape": {"user": "prometheus", "secret": SCRAPE_SECRET}}
    for name in relays:
        if _RELAYS[name].secret:
            logins[name] = {"user": _RELAYS[name].user, "secret": _RELAYS[name].secret}
    for name, sources in _LOGINS.items():
        for source in sources:
            if _available(source, node, known) and (name != "log-index" or cluster.with_role(_LOGS_ROLE)):
                logins[name] = {"user": source.user, "secret": source.secret}
    mesos = {name: f"mesos-{name}" for name in ("master", "agent") if f"mesos-{name}" in node.roles}
    rows = [role for role in cluster.roles.values() if role.name in node.roles]
    rows.sort(key=lambda role: role.name in (EXPORTER_ROLE, SERVER_ROLE))  # another order would restart the exporter
    ports = [cluster.port(role.name, name) for role in rows for name in role.always_tls]
    ports += [cluster.port(role, name) for role in node.roles for name in cluster.roles[role].tls]
    if salt_sleeps(len(cluster.nodes)):  # the artifact server has the same certificate
        ports = [port for port in ports if port != cluster.port(ADMIN_ROLE, "salt-api")]
    ports += [role.site.port.number for role in rows if role.site]
    return {
        "port": cluster.port(EXPORTER_ROLE, "exporter"),
        "local_ports": dict(LOCAL_PORTS),
        "relays": relays,
        "logins": logins,
        "mesos": {name: cluster.port(role, "http") for name, role in mesos.items()},
        "health": {role.name: page.url(str(node.address)) for role in rows if (page := role.ready_page)},
        "zookeeper": f"{node.address}:{cluster.port('zookeeper', 'client')}" if "zookeeper" in node.roles else "",
        "tls_ports": [f"{node.address}:{port}" for port in ports],
    }


def of_server(cluster: Cluster, node: Node, exporters: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Return Prometheus's targets on `node`: job -> path and targets, the number per role, and who logs.

    `servers`: node -> address of each node with the role. `hosts`: the other nodes, and what their loss means.
    """
    if SERVER_ROLE not in node.roles:
        return {}
    own = {each.name: settings for each in cluster.with_role(EXPORTER_ROLE) if (settings := exporters[each.name])}
    address = {each.name: str(each.address) for each in cluster.nodes}
    jobs = {"utopia": ("/metrics", list(own))}
    for name in _RELAYS:
        if nodes := [each for each, settings in own.items() if name in settings["relays"]]:
            jobs[name] = (f"/{name}", nodes)
    port = cluster.port(EXPORTER_ROLE, "exporter")
    wanted = {role: len(having) for role in cluster.roles if (having := cluster.with_role(role))}
    return {
        "address": str(node.address),
        "servers": {each.name: str(each.address) for each in cluster.with_role(SERVER_ROLE)},
        "gossip_port": cluster.port(SERVER_ROLE, "gossip"),
        "hosts": {
            each.name: {
                "address": f"{each.address}:{port}",
                "roles": list(each.roles),
                "stopped": [role for role in each.roles if wanted[role] == 1],
            }
            for each in cluster.nodes
            if each.name in own and each.name != node.name
        },
        "ports": {name: cluster.port(SERVER_ROLE, name) for name in ("prometheus", "alertmanager")},
        "jobs": {
            job: {"path": path, "targets": [{"node": each, "address": f"{address[each]}:{port}"} for each in nodes]}
            for job, (path, nodes) in jobs.items()
        },
        "wanted": wanted,
        "watched": [role for role in _COUNTED if (having := cluster.with_role(role)) and _all_in(having, own)],
        "logging": [each.name for each in cluster.with_role(_LOGS_ROLE)],
    }


def _all_in(nodes: Iterable[Node], names: Container[str]) -> bool:
    return all(node.name in names for node in nodes)


def _available(source: _Source, node: Node, secrets: set[str]) -> bool:
    return source.role in node.roles and (not source.secret or source.secret in secrets)
