"""Derive the plan from a cluster. The same cluster always gives the same plan; nothing is written.

Everything that can be derived is derived here, once: the order of phases, the quorum, connection strings,
URLs, and the secrets of each node. Salt's states and the tests only look it up.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from bootstrap.topology import (
    backup,
    compact,
    component_settings,
    console,
    edge_address,
    edge_certificates,
    firewall,
    heartbeat,
    links,
    logins,
    other_registries,
    parts,
    registry,
    scraping,
    sites,
    trees,
    wireguard,
    zookeeper_size,
)
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, CA_FILE, OWN_STATES, Cluster, Node, Role
from bootstrap.topology.older import names as older_names
from bootstrap.topology.own_roles import data as own_data
from bootstrap.topology.own_roles import health as own_health

# These run before the roles, one after another; `verify` runs after all roles.
_FIRST = ("machines", "artifacts", "preflight", "salt")
_FIRST_ON_ADMIN = ("machines", "preflight", "artifacts", "salt")  # a build changes the node, so it is checked first
_BUILDING_ON_ADMIN: tuple[str, ...] = ("ssh",)  # drivers; the others need the files here, for their machine image
_MASTER = "mesos-master"
_MARATHON = "marathon"
_AGENT = "mesos-agent"
_ELASTICSEARCH = "elasticsearch"
_LOGS = "logs"
_AGGREGATOR = "log-aggregator"
_SHIPPER_LOGIN = "elasticsearch-shipper"
# In addition to those of the roles.
_OWN_UNITS = ("haproxy-stand-in", "log-canary", "node-proof", "salt-api", "salt-master", "salt-minion", links.COMPONENT)
_SMOKE_ROLES = (_MARATHON, sites.INGRESS, _AGENT)  # an application can be deployed and called if all of them exist


@dataclass(frozen=True, slots=True)
class Phase:
    """A named step. `needs`: phases that must finish first. `components`: folders of salt/ to apply on `nodes`."""

    name: str
    kind: str  # the module below bootstrap/phases/ that runs it, unless it has a function
    needs: tuple[str, ...]
    nodes: tuple[str, ...]
    role: str | None = None
    components: tuple[str, ...] = ()
    summary: str = ""  # what `--plan` of an operation says about it
    function: Callable[..., Any] | None = field(default=None, kw_only=True, compare=False, repr=False)  # of a Step

    def as_json(self) -> dict[str, Any]:
        """Return the phase for `plan --json`."""
        return {
            "name": self.name,
            "kind": self.kind,
            "needs": list(self.needs),
            "role": self.role,
            "components": list(self.components),
            "nodes": list(self.nodes),
        }


@dataclass(frozen=True, slots=True)
class Plan:
    """The plan that `bootstrap plan` prints and `bootstrap cluster` runs.

    `pillar`: data for every minion. `node_pillar`: node -> data for this node only, without secrets.
    `secrets`: node -> names of its secrets. `artifacts`: names of the files that nodes receive.
    `certificates`: node -> the names in its certificate, if it gets one.
    """

    env: str
    cluster: Cluster
    phases: tuple[Phase, ...]
    pillar: Mapping[str, Any]
    node_pillar: Mapping[str, Mapping[str, Any]]
    secrets: Mapping[str, tuple[str, ...]]
    artifacts: tuple[str, ...]
    certificates: Mapping[str, tuple[str, ...]]

    def as_json(self) -> dict[str, Any]:
        """Return the whole plan. It has the names of secrets, never their values."""
        repeated = {role.name for role in self.cluster.own_roles}  # from `settings`, where `diagnose` masks values
        document = {
            "env": self.env,
            "driver": self.cluster.driver,
            "production": self.cluster.production,
            "upgrade_from": self.cluster.upgrade_from or None,
            "phases": [phase.as_json() for phase in self.phases],
            "artifacts": list(self.artifacts),
            "pillar": dict(self.pillar),
            "nodes": {
                name: {key: pillar[key] for key in pillar if key not in repeated}
                | {"secrets": list(self.secrets[name])}
                for name, pillar in self.node_pillar.items()
            },
        }
        return older_names.plan_json(document, lab=self.cluster.lab)


def make(cluster: Cluster) -> Plan:
    """Derive everything from a validated cluster."""
    unused = {console.ROLE: console.unused_secrets(cluster), scraping.SERVER_ROLE: heartbeat.unused_secrets(cluster)}
    if not cluster.with_role(registry.ROLE):
        unused[_AGENT] = {registry.PULL["secret"]}
    if not cluster.with_role(backup.ROLE):
        unused[registry.ROLE] = {registry.BACKUP["secret"]}
    if _logs(cluster)["aggregators"]:  # nodes that send to aggregators do not log in to the index
        unused[_LOGS] = {_SHIPPER_LOGIN}
    in_use = (
        edge_certificates.with_secrets(cluster, backup.with_secrets(cluster, role)) for role in _roles_in_use(cluster)
    )
    roles = (_without(other_registries.with_secrets(cluster, role), unused.get(role.name, set())) for role in in_use)
    used = tuple(trees.with_secrets(cluster, logins.with_secrets(cluster, role)) for role in roles)
    kinds: dict[tuple[str, ...], tuple[list[str], tuple[str, ...]]] = {}
    for node in cluster.nodes:
        if node.roles not in kinds:
            kinds[node.roles] = _of_roles(used, node.roles)
    return Plan(
        env=cluster.env,
        cluster=cluster,
        # In an upgrade, a server must be new before its clients are.
        phases=in_turn(*_phases(cluster, used)) if cluster.upgrade_from else _phases(cluster, used),
        pillar=_pillar(cluster),
        node_pillar=_node_pillar(cluster, kinds),
        secrets={node.name: _secrets(cluster, node, kinds[node.roles][1]) for node in cluster.nodes},
        artifacts=_once(name for role in used for name in role.artifacts) + cluster.extensions,
        certificates=dict(_certificates(cluster, used)),
    )


def _secrets(cluster: Cluster, node: Node, of_roles: tuple[str, ...]) -> tuple[str, ...]:
    own = [name for each in cluster.after_roles if node.name in each.nodes for name in each.secrets]
    return _once((*of_roles, *own)) if own else of_roles


def _roles_in_use(cluster: Cluster) -> tuple[Role, ...]:
    """Return the roles that nodes have, each after the roles that it needs, else in the order of the table."""
    present = {BASE_ROLE, *(role for node in cluster.nodes for role in node.roles)}
    ordered: dict[str, Role] = {}

    def place(name: str) -> None:
        if name in ordered or name not in present:
            return
        role = cluster.roles[name]
        for before in role.before:
            place(before)
        ordered[name] = role

    place(BASE_ROLE)
    for name in cluster.roles:
        place(name)
    return tuple(ordered.values())


def _phases(cluster: Cluster, used: tuple[Role, ...]) -> tuple[Phase, ...]:
    everyone = tuple(node.name for node in cluster.nodes)
    admins = tuple(node.name for node in cluster.with_role(ADMIN_ROLE))
    phases: list[Phase] = []
    for name in _FIRST_ON_ADMIN if builds_on_admin(cluster) else _FIRST:
        after = (phases[-1].name,) if phases else ()
        phases.append(Phase(name, name, after, admins if name == "artifacts" else everyone))
    present = {role.name for role in used}
    closed = is_closed(cluster)
    base = cluster.roles[BASE_ROLE].components if BASE_ROLE in cluster.roles else ()
    filtered = firewall.filtered(cluster)
    ready = firewall.COMPONENT if filtered else BASE_ROLE  # roles come and go: their ports open first
    for role in sorted(used, key=lambda role: role.name != ADMIN_ROLE) if closed else used:
        needs = _once(other for other in role.before if other in present)
        components = role.components
        if role.folder:  # also if it names only roles that come before the packet filter
            needs = _once((*needs, ready))
        if role.name == BASE_ROLE:
            needs = (ADMIN_ROLE,) if closed else (_FIRST[-1],)
        elif closed:  # the admin node serves the packages of all others, so it comes first
            needs = (_FIRST[-1],) if role.name == ADMIN_ROLE else _once((*needs, ready))
            components = (*base, *components) if role.name == ADMIN_ROLE else components
        nodes = tuple(node.name for node in cluster.with_role(role.name))
        phases.append(Phase(role.name, "role", needs or (ready,), nodes, role.name, components))
        if role.name == BASE_ROLE and ready != BASE_ROLE:
            phases.append(Phase(ready, ready, (BASE_ROLE,), filtered))
        if role.name == wireguard.ROLE:  # its row follows that of base, so no service starts without encryption
            ready = role.name
        phases += _additions(cluster, role)
    awaited = {need for phase in phases for need in phase.needs}
    last = tuple(phase.name for phase in phases if phase.name not in awaited)
    if present.issuperset(_SMOKE_ROLES):
        edges = tuple(node.name for node in cluster.with_role(sites.INGRESS))
        phases.append(Phase("smoke", "smoke", _SMOKE_ROLES, edges))
        last = (*(name for name in last if name not in _SMOKE_ROLES), "smoke")
    for state in cluster.after_roles:  # they run like the role base, which restarts no services
        if nodes := tuple(name for name in everyone if name in state.nodes):
            phases.append(Phase(state.component, "role", last, nodes, BASE_ROLE, (state.component,)))
            last = (state.component,)
    return (*phases, Phase("verify", "verify", last, everyone))


def in_turn(*turns: Phase | Sequence[Phase]) -> tuple[Phase, ...]:
    """Return phases that run one after another. A list is one turn, whose phases keep their needs of each other."""
    found: list[Phase] = []
    before: tuple[str, ...] = ()
    for turn in turns:
        phases = [replace(turn, needs=())] if isinstance(turn, Phase) else turn
        found += [replace(phase, needs=_once((*before, *phase.needs))) for phase in phases]
        before = tuple(phase.name for phase in phases) or before
    return tuple(found)


def _additions(cluster: Cluster, role: Role) -> Iterator[Phase]:
    """Yield a phase for each addition of the role, on the nodes that have both roles."""
    for addition in role.additions:
        both = tuple(node.name for node in cluster.with_role(role.name) if addition.role in node.roles)
        if both:
            name = f"{role.name}+{addition.role}"
            yield Phase(name, "role", (role.name,), both, role.name, addition.components)


def _pillar(cluster: Cluster) -> dict[str, Any]:
    roles = {role.name: _of_row(cluster, role) for role in _roles_in_use(cluster) if role.health or role.folder}
    return {
        **({"roles": roles} if roles else {}),
        "env": cluster.env,
        "domain": cluster.domain,
        "network": str(cluster.network),
        "production": cluster.production,
        "hosts": [{"name": node.name, "address": str(node.address)} for node in cluster.nodes],
        "zookeeper": _zookeeper(cluster),
        "mesos": _mesos(cluster),
        "marathon": _marathon(cluster),
        "ingress": _ingress(cluster),
        "console": console.of(cluster),
        "registry": registry.of(cluster),
        "firewall": firewall.pillar(cluster),
        "links": links.of(cluster),
        "proof": {"port": firewall.PROOF_PORT, "container_port": firewall.PROOF_CONTAINER_PORT},
        "elasticsearch": _elasticsearch(cluster),
        "logs": _logs(cluster),
        "artifacts": {"url": _artifacts_url(cluster), "files": {}},  # phase `artifacts` adds the files
        "settings": component_settings.of_all(cluster),
        "written_limits": component_settings.written_limits(cluster.settings),
    }


def _of_row(cluster: Cluster, role: Role) -> dict[str, Any]:
    return {
        "members": {node.name: str(node.address) for node in cluster.with_role(role.name)},
        "ports": {port.name: port.number for port in role.ports},
        "tree": dict(role.tree),
        "health": own_health.of(cluster, role)
        if role.folder
        else {**role.health, "port": cluster.port(role.name, role.health["port"])},
    }


def _zookeeper(cluster: Cluster) -> dict[str, Any]:
    members = sorted(cluster.with_role(trees.ROLE), key=lambda node: node.zookeeper_id or 0)
    port, secure = cluster.port(trees.ROLE, "client"), cluster.port(trees.ROLE, "secure")
    return {
        "ensemble": [{"id": node.zookeeper_id, "name": node.name, "address": str(node.address)} for node in members],
        "connect": ",".join(f"{node.address}:{port}" for node in members),
        "secure": ",".join(f"{node.address}:{secure}" for node in members),  # with TLS
        "trees": [{"path": path, "owner": owner} for path, owner in trees.of(cluster).items()],
    }


def _mesos(cluster: Cluster) -> dict[str, Any]:
    masters = cluster.with_role(_MASTER)
    return {
        "cluster": cluster.env,
        "zk_path": trees.path(_MASTER),
        "quorum": len(masters) // 2 + 1 if masters else 0,
        "masters": [{"name": node.name, "address": str(node.address)} for node in masters],
    }


def _marathon(cluster: Cluster) -> dict[str, Any]:
    port, scheme = cluster.port(_MARATHON, "http"), cluster.scheme(_MARATHON, "http")
    return {
        "zk_path": trees.path(_MARATHON),
        "port": port,
        "scheme": scheme,
        "endpoints": [f"{scheme}://{node.address}:{port}" for node in cluster.with_role(_MARATHON)],
        **logins.of_marathon(cluster),
    }


def _ingress(cluster: Cluster) -> dict[str, Any]:
    ports = ("http", "https", "api")
    return {
        "zk_path": trees.path(sites.INGRESS),
        "ports": {name: cluster.port(sites.INGRESS, name) for name in ports},
        "api_scheme": cluster.scheme(sites.INGRESS, "api"),
        "edges": [str(node.address) for node in cluster.with_role(sites.INGRESS)],
        "fixed_routes": sites.routes(cluster),
        "redirect_ports": sites.redirect_ports(cluster),
        "platform_ports": _ports_on_edges(cluster),
        **logins.of_router(cluster),
        **edge_certificates.of(cluster),
    }


def _ports_on_edges(cluster: Cluster) -> list[int]:
    """Return the ports of the edges' other roles. At a boot, HAProxy could take one for an application first."""
    names = {name for node in cluster.with_role(sites.INGRESS) for name in node.roles} - {sites.INGRESS}
    ports = {port.number for name in names for port in cluster.roles[name].ports if port.protocol == "tcp"}
    return sorted(ports | ({registry.STORAGE_PORT} if registry.ROLE in names else set()))


def _elasticsearch(cluster: Cluster) -> dict[str, Any]:
    members = cluster.with_role(_ELASTICSEARCH)
    return {
        "members": {node.name: str(node.address) for node in members},
        "port": cluster.port(_ELASTICSEARCH, "http"),
        "transport_port": cluster.port(_ELASTICSEARCH, "transport"),
        # The provider's first artifact is the server itself.
        "artifact": cluster.roles[_ELASTICSEARCH].artifacts[0] if members else "",
    }


def _logs(cluster: Cluster) -> dict[str, Any]:
    """Return the aggregators: ours with address and certificate name, or third-party ones."""
    port, ours = cluster.port(_AGGREGATOR, "forward"), cluster.with_role(_AGGREGATOR)
    shipper = cluster.roles[_LOGS].unit
    settings = cluster.settings.get(shipper, {})
    found = [{"name": f"{node.name}.{cluster.domain}", "host": str(node.address), "port": port} for node in ours]
    return {
        "shipper": shipper,
        "units": _units(cluster),
        "aggregators": found or [_theirs(text) for text in settings.get("aggregators", ())],
        "aggregators_ca": CA_FILE if ours else settings.get("aggregators_ca", CA_FILE),
        "aggregator_port": port,
    }


def _theirs(text: str) -> dict[str, Any]:
    """Return a third-party aggregator from `host:port`. For an address, the certificate's name is not checked."""
    host, _, port = text.rpartition(":")
    named = not host.replace(".", "").isdigit()
    return {"name": host if named else "", "host": host, "port": int(port)}


def _units(cluster: Cluster) -> list[str]:
    """Return the units of the platform. Their journal is shipped together with the containers' logs."""
    silent = (_LOGS, _AGGREGATOR)  # a shipper does not ship its own log
    shipped = [role for role in _roles_in_use(cluster) if role.name not in silent]
    shipped += [role for role in cluster.roles.values() if role.added]  # or their setting would restart each shipper
    services = {service for role in shipped for service in role.beside_roles(cluster.roles).restart}
    return [f"{service}.service" for service in sorted({*services, *_OWN_UNITS})]


def _certificates(cluster: Cluster, used: tuple[Role, ...]) -> Iterator[tuple[str, tuple[str, ...]]]:
    for node in cluster.nodes:
        names = _once(name for role in used if role.name in node.roles for name in role.names)
        if names:
            # A new certificate restarts all its services, so it has the names of roles that a setting can add.
            later = (role for role in cluster.roles.values() if role.added.get("to") in (BASE_ROLE, *node.roles))
            names += tuple(name for role in later for name in role.names)
            edge = sites.hosts(cluster) if sites.INGRESS in node.roles else ()
            own: tuple[str, ...] = (f"{node.name}.{cluster.domain}", node.name)
            if registry.ROLE in node.roles and registry.of(cluster)["push"].startswith("127."):
                own += (sites.LOOPBACK,)  # unlike Docker, `utopia` verifies a registry on loopback
            yield node.name, _once((*(name.format(domain=cluster.domain) for name in names), *edge, *own))


def is_closed(cluster: Cluster) -> bool:
    """Return whether the admin node is the nodes' only package source."""
    return cluster.settings.get(BASE_ROLE, {}).get("apt_from_admin") is True


def builds_on_admin(cluster: Cluster) -> bool:
    """Return whether the admin node may build and keep the artifacts. In a closed network, a mirror has them."""
    return cluster.driver in _BUILDING_ON_ADMIN and not is_closed(cluster)


def _artifacts_url(cluster: Cluster) -> str:
    admin = cluster.with_role(ADMIN_ROLE)[0]
    return f"https://{admin.address}:{cluster.port(ADMIN_ROLE, 'artifacts')}"


def _node_pillar(
    cluster: Cluster, kinds: Mapping[tuple[str, ...], tuple[list[str], tuple[str, ...]]]
) -> dict[str, dict[str, Any]]:
    exporters = {node.name: scraping.of_node(cluster, node, kinds[node.roles][1]) for node in cluster.nodes}
    in_lab = parts.in_lab(cluster)
    pillars: dict[str, dict[str, Any]] = {
        node.name: {"node": _node(node, lab=node.name in in_lab), "components": kinds[node.roles][0]}
        for node in cluster.nodes
    }
    for node in cluster.nodes:
        if node.compact:
            pillars[node.name]["compact"] = compact.pillar(cluster, node)
        if zookeeper_size.is_small(cluster, node):
            pillars[node.name]["small_zookeeper"] = True
        if cluster.driver_settings.get("rename") or "host-name" in cluster.waivers:  # the owner's consent
            pillars[node.name]["rename"] = True
        if exporters[node.name]:
            pillars[node.name]["monitoring"] = exporters[node.name]
        if server := scraping.of_server(cluster, node, exporters):
            pillars[node.name]["alerts"] = server
        if rows := [cluster.roles[name] for name in node.roles if cluster.roles[name].folder]:
            pillars[node.name]["role_units"] = {unit: role.name for role in rows for unit in role.restart}
            # A map.jinja looks for them under the role's name.
            pillars[node.name] |= {role.name: component_settings.of(cluster, role.name) for role in rows}
            pillars[node.name] |= own_data.of_node(cluster, node)
        if backup.ROLE in node.roles:
            pillars[node.name]["backup"] = backup.of(cluster, node)
        if edge_address.ROLE in node.roles:
            pillars[node.name]["edge_address"] = edge_address.of(cluster, node)
        if later := [each.component for each in cluster.after_roles if node.name in each.nodes]:
            pillars[node.name]["components"] = [*kinds[node.roles][0], *later]
        if own := [state for state in cluster.states if node.name in state.nodes]:
            pillars[node.name][OWN_STATES] = {state.name: state.settings for state in own}
        if given := _once(
            [*(name for state in own for name in state.secrets), *(name for row in rows for name in row.secrets)]
        ):
            pillars[node.name]["site_secrets"] = list(given)  # salt/_modules/served.py masks them
    return pillars


def _node(node: Node, *, lab: bool) -> dict[str, Any]:
    return {
        "name": node.name,
        "address": str(node.address),
        "lab": lab,  # it shares a kernel with others
        "roles": list(node.roles),
        "zookeeper_id": node.zookeeper_id,
        "attributes": dict(node.attributes),
        "resources": dict(node.resources),
    }


def _of_roles(used: tuple[Role, ...], names: tuple[str, ...]) -> tuple[list[str], tuple[str, ...]]:
    """Return components in the order of the phases, and secrets, for a node with these roles."""
    roles = [role for role in used if role.name in names or role.name == BASE_ROLE]
    components = _once(component for role in roles for component in role.beside_roles(names).components)
    return list(components), _once(secret for role in roles for secret in role.secrets)


def _without(role: Role, secrets: set[str]) -> Role:
    return replace(role, secrets=tuple(name for name in role.secrets if name not in secrets))


def _once(names: Any) -> tuple[str, ...]:
    return tuple(dict.fromkeys(names))
