"""Derive what the backup service must know: its secrets, and the services whose data it saves."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from dataclasses import replace
from typing import Any

from bootstrap.topology import component_settings, logins, registry, sites, trees
from bootstrap.topology.model import ADMIN_ROLE, CA_FILE, Cluster, Node, Role
from bootstrap.topology.own_roles import data as own_data
from utopia_lib.backups import destination as destinations
from utopia_lib.backups.destination import S3_OPTIONS
from utopia_lib.backups.errors import InvalidError
from utopia_lib.model.names import data_folder

ROLE, COMPONENT = "backup", "utopia-backup"
LOGIN = {"user": "operator", "secret": "backup-operator"}  # reads the status and metrics
PASSWORD, S3_KEYS, SSH_KEY = "given-backup-password", "given-backup-s3", "given-backup-ssh-key"
# On the admin node.
FOLDER = "/var/lib/utopia-backup"
TOPOLOGY = f"{FOLDER}/topology"
CONFIG = "/etc/utopia-backup"
OWN_FOLDER = "/var/lib/utopia-own-backups"  # also on the agent with the second copy
OWN_MACHINES = "own-machines"  # the value of `destination` that declines any other
_AGENT, _INDEX = "mesos-agent", "elasticsearch"
LOOPBACK = re.compile(r"localhost|127\.[0-9.]+|::1")
_KEYS = {"folder": {}, "s3": {"s3_file": S3_KEYS}, "sftp": {"ssh_key_file": SSH_KEY}}


def named(settings: Any) -> Any:
    """Return the destination in the `settings` of a topology, which may be invalid; "" for its own machines."""
    written = component_settings.at(settings, f"{COMPONENT}.destination")
    return "" if written == OWN_MACHINES else written or ""


def destination(settings: Any) -> Any:
    """Return where the admin node stores the backups."""
    return named(settings) or OWN_FOLDER


def is_shared(settings: Any) -> bool:
    """Return whether the destination is the same place for each node. The settings may be invalid."""
    try:
        place = destinations.parse(str(destination(settings)))
    except InvalidError:
        return False
    return place.kind != "folder" and not LOOPBACK.fullmatch(place.host.lower().rstrip("."))


def second(settings: Any, roles_of: Iterable[tuple[str, Collection[str]]]) -> str:
    """Return the node that gets a second service, or "". `roles_of`: the name and the roles of each node."""
    registries = [(name, roles) for name, roles in roles_of if registry.ROLE in roles]
    others = (name for name, roles in registries if ADMIN_ROLE not in roles)
    return next(others, "") if len(registries) > 1 and is_shared(settings) else ""


def nodes(cluster: Cluster) -> list[Node]:
    """Return the nodes with the role. The admin node is the first."""
    return sorted(cluster.with_role(ROLE), key=lambda node: ADMIN_ROLE not in node.roles)


def is_own(cluster: Cluster) -> bool:
    """Return whether the environment has backups, and keeps them on its own machines."""
    return bool(cluster.with_role(ROLE)) and not named(cluster.settings)


def copy_on(cluster: Cluster) -> str:
    """Return the agent that has the second copy of the admin node's own folder, or "" if there is no other."""
    return next((node.name for node in cluster.with_role(_AGENT) if ROLE not in node.roles), "")


def folder(cluster: Cluster) -> str:
    """Return the named destination if it is a folder of the admin node, else ""."""
    place = destinations.parse(destination(cluster.settings))
    return place.path if place.kind == "folder" and named(cluster.settings) else ""


def given(cluster: Cluster) -> dict[str, str]:
    """Return setting of the service -> its secret. The operator supplies them for a named destination."""
    return {"password_file": PASSWORD, **_KEYS[destinations.parse(destination(cluster.settings)).kind]}


def with_secrets(cluster: Cluster, role: Role) -> Role:
    """Return the role backup with only the secrets that this environment and its destination need."""
    if role.name != ROLE or not cluster.with_role(ROLE):
        return role
    return replace(role, secrets=(*given(cluster).values(), *(each["secret"] for each in _logins(cluster).values())))


def s3_options(cluster: Cluster) -> dict[str, str]:
    """Return the region and the style of addresses, if the topology names them."""
    own = component_settings.of(cluster, COMPONENT)
    return {key: own[key] for key in S3_OPTIONS if own[key]}


def of(cluster: Cluster, node: Node) -> dict[str, Any]:
    """Return the pillar data of a node with the role. `config`: the service's file, without its lineage."""
    own, port = component_settings.of(cluster, COMPONENT), cluster.port(ROLE, "https")
    peer = next((each for each in nodes(cluster) if each.name != node.name), None)
    is_second = node.name != nodes(cluster)[0].name
    config = {
        "environment": cluster.env,
        "destination": destination(cluster.settings),
        "own_folder": "" if is_second else OWN_FOLDER,  # as an agent, it may have the second copy there
        "copy_on": copy_on(cluster) if is_own(cluster) else "",
        **_log_index_disk(cluster),
        **{key: own[key] for key in ("every", "keep", "host_key")},
        **s3_options(cluster),
        **({"read_back": True} if own["read_back"] else {}),
        **{key: f"{CONFIG}/{secret}" for key, secret in given(cluster).items()},
        **({"s3_ca_file": f"{CONFIG}/s3-ca.crt"} if own["ca"] else {}),
        "bind": f"{node.address}:{port}",
        **({"peer": f"{peer.address}:{port}", "is_second": is_second} if peer else {}),
        "certificate": f"{CONFIG}/node.crt",
        "key": f"{CONFIG}/node.key",
        "ca": CA_FILE,
        "login_file": f"{CONFIG}/api-login",
        "consoles": _addresses(cluster, "console"),
        "edges": _addresses(cluster, sites.INGRESS),
        **_sources(cluster, node),
        **({"roles": saved} if (saved := own_data.of_backup(cluster)) else {}),
        **({"local_folders": _data_on(cluster, node)} if folder(cluster) else {}),
    }
    return {
        "port": port,
        "folder": folder(cluster),
        "given": list(given(cluster).values()),
        "logins": _logins(cluster),
        "config": config,
    }


def _log_index_disk(cluster: Cluster) -> dict[str, list[str]]:
    """Return the setting that keeps the own backups from displacing logs, if their node has the index."""
    if not is_own(cluster) or _INDEX not in cluster.with_role(ROLE)[0].roles:
        return {}
    index = component_settings.of(cluster, _INDEX)
    mark = index["config"].get("cluster.routing.allocation.disk.watermark.low") or "85%"  # also Elasticsearch's default
    return {"log_index_disk": [index["data_dir"], str(mark)]}


def _data_on(cluster: Cluster, node: Node) -> list[str]:
    """Return the folders of a node that have saved data."""
    found = {
        _AGENT: data_folder("").rstrip("/"),
        trees.ROLE: component_settings.of(cluster, trees.ROLE)["data_dir"],
        registry.ROLE: component_settings.of(cluster, "utopia-registry")["data_dir"],
        ROLE: "/var/lib/utopia",
    }
    return [path for role, path in found.items() if role in node.roles]


def _logins(cluster: Cluster) -> dict[str, dict[str, str]]:
    """Return its own login, and one for each service that it reads."""
    found = {"api": LOGIN}
    if cluster.with_role(trees.ROLE):
        found["zookeeper"] = {"user": trees.SUPER, "secret": "zookeeper-super"}
    if cluster.with_role(registry.ROLE):
        found["registry"] = registry.BACKUP
    if cluster.with_role(logins.MARATHON) and cluster.with_role(_AGENT):
        found["scheduler"] = logins.of_marathon(cluster)["reader"]
    if cluster.with_role(_INDEX) and component_settings.of(cluster, COMPONENT)["log_index"]:
        found["index"] = {"user": "operator", "secret": "elasticsearch-operator"}
    return found


def _sources(cluster: Cluster, node: Node) -> dict[str, Any]:
    """Return the sections for these services."""
    files = {name: {"login_file": f"{CONFIG}/{name}-login"} for name in _logins(cluster)}
    found: dict[str, Any] = {}
    if "zookeeper" in files:
        servers = [f"{address}:{cluster.port(trees.ROLE, 'secure')}" for address in _addresses(cluster, trees.ROLE)]
        found["zookeeper"] = {"servers": servers, "trees": list(trees.of(cluster)), "ca_file": CA_FILE}
    if "registry" in files:
        url, *others = sorted(_urls(cluster, registry.ROLE, "https"), key=lambda each: f"/{node.address}:" not in each)
        found["registry"] = {"url": url, "name": registry.of(cluster)["pull"], "ca_file": CA_FILE}
        found["registry"] |= {"others": others} if others else {}
    if "scheduler" in files:
        scheme = cluster.scheme(logins.MARATHON, "http")
        urls = _urls(cluster, logins.MARATHON, "http", scheme)
        found["scheduler"] = {"urls": urls, "ca": CA_FILE if scheme == "https" else ""}
    if cluster.with_role(_AGENT):
        found["agents"] = {"file": f"{CONFIG}/agents.json", "ca": CA_FILE}
    if "index" in files:
        prefix = component_settings.of(cluster, _INDEX)["index"]["prefix"]
        found["index"] = {"urls": _urls(cluster, _INDEX, "http"), "prefix": prefix, "ca_file": CA_FILE}
    return {name: {**section, **files.get(name, {})} for name, section in found.items()}


def _addresses(cluster: Cluster, role: str) -> list[str]:
    return [str(node.address) for node in cluster.with_role(role)]


def _urls(cluster: Cluster, role: str, port: str, scheme: str = "https") -> list[str]:
    return [f"{scheme}://{address}:{cluster.port(role, port)}" for address in _addresses(cluster, role)]
