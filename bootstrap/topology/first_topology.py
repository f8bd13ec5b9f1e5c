"""Generate the text of a new cluster.yaml for existing hosts."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Any

import yaml

from bootstrap.topology import compact, salt_port
from utopia_lib.base import editor_schema

SCHEMA = Path(__file__).with_name("cluster.schema.json")
ACME_SERVER = "https://acme-v02.api.letsencrypt.org/directory"
GROUPS = {
    "admin": ("admin", "alerts", "registry"),
    "control": ("zookeeper", "mesos-master", "marathon", "elasticsearch", "console"),
    "agent": ("docker", "mesos-agent"),
    "edge": ("ingress",),
}
_TWICE = ("alerts", "registry")  # with three control nodes, one of them has these too, so that any host may be lost
_COMMENTS = {
    "admin": "The Salt master, alerts and the image registry. Applications keep running without it.",
    "control": "Three control nodes tolerate one failure. A node keeps its zookeeper_id for life.",
    "agent": "Agents run the applications. To add one, copy a line.",
    "edge": "Users reach the applications through these nodes.",
}
_LAB_SETTINGS = """\
  mesos-agent: {{exec: true}}  # allows `utopia exec`
  # for hosts that share the memory and the limits of one kernel
  haproxy: {{max_connections: 4000}}
  elasticsearch: {{{heap}lab_pretend_open_files: true, config: {{node.store.allow_mmap: false}}}}"""
_ALL_ROLES = "This host has all roles, and `compact` keeps them small. To grow, add a line for each new machine."
_TEXT = """\
{schema}
---
# The environment {env}. Keep this folder in version control: it contains no secrets.
# After a change: bootstrap plan --env {env}, then bootstrap cluster --env {env}

# How to reach the hosts (Debian 13). The user is root or may use sudo. Paths are relative to this file.
# With `rename`, the first run gives each host the name of its node.
driver:
{driver}

# Applications are served at <name>.<domain>. Point *.<domain> at the nodes with the role ingress.
domain: {domain}

# Keep it private: it can reach the Salt master, and read what is not encrypted. Public hosts may be outside it.
network: {network}

# true asks before destructive commands, and warns about nodes without a spare.
production: {production}

# Roles of every node, in addition to its own.
everywhere: [logs, monitoring]

# Other programs than the defaults, such as {{logs: fluentd}}
providers: {providers}

# For a new host, write the name or address that its provider shows. The first run records the host's own address.
nodes:
{nodes}

# Settings that differ from the defaults, such as zookeeper: {{heap: 2g}}
# wireguard: {{enabled: true}} encrypts all traffic between the nodes. With public addresses, that is the default.
{settings}

# Your own Salt states, such as motd: {{roles: [ingress]}} for ../states/motd/init.sls
states: {{}}
"""


@dataclass(frozen=True, slots=True)
class Answers:
    """The operator's input. `addresses`: group -> its hosts. `driver`: settings of driver ssh."""

    env: str
    addresses: Mapping[str, Sequence[IPv4Address]]
    domain: str
    network: str
    production: bool
    driver: Mapping[str, Any]
    providers: Mapping[str, str] = field(default_factory=dict)
    wireguard: bool = False
    acme: bool = False
    ssh_only: bool = False


def text(answers: Answers) -> str:
    """Return the commented file."""
    driver = {"name": "ssh", **answers.driver}
    hosts = [f"    {name}: {_value(host)}" for name, host in driver.pop("hosts", {}).items()]
    lines = [f"  {key}: {_value(value)}" for key, value in driver.items()]
    return _TEXT.format(
        schema=editor_schema.line(SCHEMA),
        env=answers.env,
        driver="\n".join([*lines, "  hosts:", *hosts] if hosts else lines),
        domain=_value(answers.domain),
        network=_value(answers.network),
        production=_value(answers.production),
        providers=_value(dict(answers.providers)),
        nodes="\n".join(_nodes(answers.addresses, answers.providers)),
        settings=_settings(answers),
    )


def node_names(addresses: Mapping[str, Sequence[IPv4Address]]) -> dict[IPv4Address, str]:
    """Return the name of each host. A host in several groups is named after the first one."""
    names: dict[IPv4Address, str] = {}
    for group in GROUPS:
        new = [address for address in addresses[group] if address not in names]
        names |= {address: f"{group}-{number}" for number, address in enumerate(new, 1)}
    return names


def network_of(addresses: Iterable[IPv4Address]) -> IPv4Network | None:
    """Return the smallest private network from /24 to /16 with all addresses as hosts, or None.

    The firewall trusts this network, so a public or a wider one is never guessed. One public host is its own.
    """
    ordered = sorted(addresses)
    for length in range(24, 15, -1):
        network = IPv4Network((ordered[0], length), strict=False)
        if network.is_private and network.network_address < ordered[0] and ordered[-1] < network.broadcast_address:
            return network
    return IPv4Network(ordered[0]) if len(ordered) == 1 else None


def _settings(answers: Answers) -> str:
    lines = []
    if set(answers.addresses["admin"]) & set(answers.addresses["edge"]):
        lines.append(f"  {salt_port.BESIDE_EDGE}  # the edge on the admin node has port 8000")
    if answers.ssh_only:
        lines.append("  firewall: {ssh_only: true}  # operators reach the services only through SSH")
    if answers.acme:
        lines.append(f"  utopia-router: {_value({'acme': {'server': ACME_SERVER}})}  # accepts the CA's terms")
    if answers.wireguard:
        lines.append("  wireguard: {enabled: true}")
    if answers.driver.get("lab"):
        lines.append(_LAB_SETTINGS.format(heap="heap: 512m, " if len(node_names(answers.addresses)) > 1 else ""))
    return "\n".join(["settings:", *lines]) if lines else "settings: {}"


def _nodes(addresses: Mapping[str, Sequence[IPv4Address]], providers: Mapping[str, str]) -> list[str]:
    lines = []
    members = {group: set(addresses[group]) for group in GROUPS}
    controls = addresses["control"]
    second = next(each for each in controls if each not in members["admin"]) if len(controls) >= 3 else None
    for address, name in node_names(addresses).items():
        groups = [group for group in GROUPS if address in members[group]]
        node: dict[str, Any] = {"address": str(address), "roles": [role for each in groups for role in GROUPS[each]]}
        if second and "control" in groups:
            node["roles"].append("failover-store")
        if address == second:
            node["roles"] += _TWICE
        if "alerts" in node["roles"] and providers.get("monitoring") == "newrelic":
            node["roles"].remove("alerts")  # Prometheus would find no exporters
        if "control" in groups:
            node["zookeeper_id"] = addresses["control"].index(address) + 1
        if compact.by_default(node["roles"]):
            node["compact"] = True  # so that the sizes stay when roles leave
        if name.endswith("-1"):
            lines.append(f"  # {_ALL_ROLES if len(groups) == len(GROUPS) else _COMMENTS[groups[0]]}")
        lines.append(f"  {name}: {_value(node)}")
    return lines


def _value(value: object) -> str:
    """Return YAML on one line, with quotes where text would be read as something else."""
    listed = yaml.safe_dump([value], default_flow_style=True, sort_keys=False, width=sys.maxsize, allow_unicode=True)
    return listed.strip()[1:-1]
