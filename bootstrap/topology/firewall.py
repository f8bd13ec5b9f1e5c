"""Derive from the role table and a topology which ports must be open, and for which callers."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from bootstrap.topology import component_settings, edge_address, sites
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, CALLERS, Cluster, Node, Role
from bootstrap.topology.own_roles import data
from bootstrap.topology.own_roles.names import PREFIX

COMPONENT = "firewall"
OFF = "`settings: {firewall: {enabled: false}}`"  # for messages
EVERY_NODE, _OPERATOR, USERS, NETWORK = CALLERS
# Of node-proof, and of the container that it starts on agents. Applications get no port below 1024.
PROOF_PORT, PROOF_CONTAINER_PORT = 841, 842
INTERNAL_PORT = 844  # in a closed environment, the edges answer for NAME.TEAM only here
_AGENT, _MASTER, _MARATHON = "mesos-agent", "mesos-master", "marathon"
_NEIGHBOURS = (ADMIN_ROLE, _MASTER)  # they ask other nodes on behalf of `bootstrap`: see ssh/tunnel
_TASKS = "31000-32000"  # the range of an agent, if the topology does not set one
_SERVICES = "10000-20000"  # service ports of applications at the edges
_RANGE = re.compile(r"\[([0-9]+-[0-9]+)\]")


@dataclass(frozen=True, slots=True)
class Rule:
    """Allow `callers` to connect to `ports` of the nodes with `role`.

    `connections`: how many one address may have, or 0 if the program has a limit of its own.
    """

    role: str
    what: str
    ports: str
    protocol: str
    callers: tuple[str, ...]
    connections: int = 0

    @property
    def for_applications(self) -> bool:
        """Return whether the port leads to applications, or serves them. Containers reach no other port of nodes."""
        if (self.role, self.what) == ("failover-store", "gate"):
            return True
        return USERS in self.callers or self.what in ("tasks", "services", "internal-names")

    def as_json(self, cluster: Cluster) -> dict[str, Any]:
        """Return the rule with addresses. Those of "operator" and "users" are unknown."""
        return {
            "to": self.role,
            "what": self.what,
            "ports": self.ports,
            "protocol": self.protocol,
            "from": list(self.callers),
            "to_addresses": _addresses(cluster, self.role),
            "from_addresses": list(dict.fromkeys(a for c in self.callers for a in _addresses(cluster, c))),
        }


# Not in the role table: who calls this port depends on the other roles of its node.
_OF_PROOFS = (
    Rule(BASE_ROLE, "proof", str(PROOF_PORT), "tcp", (*_NEIGHBOURS, _OPERATOR)),
    Rule(sites.INGRESS, "proof", str(PROOF_PORT), "tcp", (_AGENT, _OPERATOR)),
    Rule(_AGENT, "proof", str(PROOF_PORT), "tcp", (_MARATHON, _OPERATOR)),
    Rule(_AGENT, "proof-container", str(PROOF_CONTAINER_PORT), "tcp", (sites.INGRESS, _OPERATOR)),
)


def rules(roles: Mapping[str, Role], tasks: Iterable[str] = (_TASKS,)) -> tuple[Rule, ...]:
    """Return one rule per port of the table, and one per range of ports for tasks and services."""
    found = [
        Rule(
            role.name,
            port.name,
            str(port.number),
            port.protocol,
            role.callers.get(port.name) or (EVERY_NODE,),
            role.connections.get(port.name, 0),
        )
        for role in roles.values()
        for port in role.ports
    ]
    found += [Rule(name, data.COMPONENT, str(data.PORT), "tcp", (ADMIN_ROLE,)) for name in roles if roles[name].saved]
    for protocol in ("tcp", "udp") if _AGENT in roles else ():
        found += [Rule(_AGENT, "tasks", ports, protocol, (EVERY_NODE, _OPERATOR)) for ports in tasks]
    if sites.INGRESS in roles:
        found.append(Rule(sites.INGRESS, "services", _SERVICES, "tcp", (_AGENT, _OPERATOR)))
        found.append(Rule(sites.INGRESS, "internal-names", str(INTERNAL_PORT), "tcp", (_AGENT, "console", _OPERATOR)))
    return (*found, *(rule for rule in _OF_PROOFS if rule.role in roles))


def of(cluster: Cluster) -> tuple[Rule, ...]:
    """Return the rules for the roles that this environment's nodes have."""
    used = {BASE_ROLE, *(role for node in cluster.nodes for role in node.roles)}
    offered = (_RANGE.findall(node.resources.get("ports", "")) or [_TASKS] for node in cluster.with_role(_AGENT))
    tasks = dict.fromkeys(ports for ranges in offered for ports in ranges)
    known = {name: role for name, role in cluster.roles.items() if name in used}
    found = (*rules(known, tasks), *_drivers(cluster, known))
    return tuple(replace(rule, callers=tuple(c for c in rule.callers if c in used or c in CALLERS)) for rule in found)


def protocols(cluster: Cluster) -> tuple[Rule, ...]:
    """Return the rules for protocols without ports. In their `ports` is the number of the IP protocol."""
    role = edge_address.ROLE
    return (Rule(role, "vrrp", "112", "ip", (role,)),) if cluster.with_role(role) else ()


def filtered(cluster: Cluster) -> tuple[str, ...]:
    """Return the nodes that have our packet filter."""
    base = cluster.roles.get(BASE_ROLE)
    if base is None or COMPONENT not in base.components:
        return ()
    settings = component_settings.of(cluster, COMPONENT)
    return tuple(node.name for node in cluster.nodes if settings["enabled"] and node.name not in settings["except"])


def is_ssh_only(cluster: Cluster) -> bool:
    """Return whether the computers that `bootstrap` is run on get no port besides SSH."""
    base = cluster.roles.get(BASE_ROLE)
    return bool(base and COMPONENT in base.components and component_settings.of(cluster, COMPONENT)["ssh_only"])


def pillar(cluster: Cluster) -> dict[str, Any]:
    """Return what the nodes' packet filters are made of.

    `ports`: role -> its rules. `callers`: name -> addresses. `applications`: the only ports of nodes for containers,
    by protocol.
    """
    found = of(cluster)
    sets = {role.name: PREFIX + role.name for role in cluster.own_roles}  # `queue` or `counter` are words of nft
    ports: dict[str, list[dict[str, Any]]] = {rule.role: [] for rule in found}
    for rule in found:
        ports[rule.role].append(
            {
                "what": f"{rule.role} {rule.what}",
                "ports": rule.ports,
                "protocol": rule.protocol,
                "from": [sets.get(name, name) for name in rule.callers],
                "connections": rule.connections,
            }
        )
    callers = dict.fromkeys((EVERY_NODE, *(caller for rule in found for caller in rule.callers)))
    return {
        "ports": ports,
        "callers": {sets.get(name, name): addresses for name in callers if (addresses := _addresses(cluster, name))},
        "applications": {
            protocol: list(dict.fromkeys(r.ports for r in found if r.for_applications and r.protocol == protocol))
            for protocol in ("tcp", "udp")
        },
    }


def closed_to_containers(cluster: Cluster) -> tuple[str, ...]:
    """Return ADDRESS:PORT of one node for each port that containers must not reach."""
    found = (rule for rule in of(cluster) if not rule.for_applications and rule.protocol == "tcp")
    # The port of a site's role may have a number that applications use on other nodes.
    opened = opened_ports(cluster) | _numbers(
        r.ports for r in of(cluster) if r.for_applications and r.protocol == "tcp"
    )
    return tuple(f"{_addresses(cluster, rule.role)[0]}:{rule.ports}" for rule in found if int(rule.ports) not in opened)


def closed_to_operators(cluster: Cluster, node: Node) -> tuple[int, ...]:
    """Return the ports of a node that only other nodes may reach."""
    rules = (rule for rule in of(cluster) if rule.role in (BASE_ROLE, *node.roles) and rule.protocol == "tcp")
    closed = {int(rule.ports) for rule in rules if not {_OPERATOR, USERS, NETWORK} & set(rule.callers)}
    return tuple(sorted(closed - opened_ports(cluster)))


def opened_ports(cluster: Cluster) -> set[int]:
    """Return the ports that the settings open to more callers."""
    return _numbers(str(rule["ports"]) for rule in component_settings.of(cluster, COMPONENT)["open"])


def _numbers(ranges: Iterable[str]) -> set[int]:
    spans = (text.partition("-") for text in ranges)
    return {port for low, _, high in spans for port in range(int(low), int(high or low) + 1)}


def _drivers(cluster: Cluster, roles: Mapping[str, Role]) -> Iterator[Rule]:
    """Yield the port on which the original Marathon receives messages of the leading master."""
    for component in roles[_MARATHON].components if _MARATHON in roles else ():
        if port := component_settings.of(cluster, component).get("libprocess_port"):
            yield Rule(_MARATHON, "libprocess", str(port), "tcp", (_MASTER,))


def _addresses(cluster: Cluster, name: str) -> list[str]:
    if name == NETWORK:
        outside = [str(node.address) for node in cluster.nodes if node.address not in cluster.network]
        return [str(cluster.network), *outside] if len(outside) < len(cluster.nodes) else outside
    nodes = cluster.nodes if name == EVERY_NODE else cluster.with_role(name)
    return [str(node.address) for node in nodes]
