"""Derive where the containers of this agent may connect, and where their calls lead. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from services.links.containers import Container
from services.links.settings import Settings
from utopia_lib.messages.links import Feed, Target, mac_of
from utopia_lib.model.databases import pair

_ITSELF = "#itself"  # ends the name under which one member of a pair calls the other, and not the primary
Endpoint = tuple[str, int]
Ports = dict[int, list[Endpoint]]  # by the dialled port


@dataclass(frozen=True, slots=True)
class Ways:
    """A caller is the hardware address of its container."""

    callers: dict[str, str] = field(default_factory=dict)  # -> its task
    names: dict[tuple[str, str], str] = field(default_factory=dict)  # (caller, address of a name) -> application
    denied: set[tuple[str, str]] = field(default_factory=set)  # those that `callers` of utopia.yaml does not allow
    passes: set[tuple[str, str, int]] = field(default_factory=set)  # (caller, address of a node, port)
    unlinked: set[str] = field(default_factory=set)  # callers whose hosts file still names the edges
    published: set[int] = field(default_factory=set)
    targets: dict[str, Ports] = field(default_factory=dict)
    confined: set[str] = field(default_factory=set)  # callers for which the environment is always closed
    pairs: dict[str, dict[str, Endpoint]] = field(default_factory=dict)  # application -> task -> its Patroni


def derive(
    settings: Settings,
    feed: Feed,
    containers: Collection[Container],
    silent: Collection[Endpoint] = (),
    primaries: Mapping[str, str] | None = None,
) -> Ways:
    """Return the ways. `silent` endpoints get calls only if there is no other. `primaries`: tasks, by application."""
    ways, running = Ways(), {each.task: each for each in containers if each.task}
    edges = (*settings.edges, *filter(None, [settings.common_address]))
    for container in running.values():
        ways.published.update(port for port, _ in container.ports)
        ways.passes.update((container.mac, settings.address, port) for port, _ in container.ports)
    for name, task in feed.tasks.items():
        caller = running[name].mac if name in running else mac_of(name)
        ways.callers[caller] = name
        if task.confined:
            ways.confined.add(caller)
        for address, used in task.addresses().items():
            target = feed.targets.get(used, Target())
            if used in task.denied:
                ways.denied.add((caller, address))
            else:
                ways.passes.update((caller, edge, port) for edge in edges for port in target.edge_ports)
                if caller != mac_of(name):
                    ways.unlinked.add(caller)
            if used not in task.denied or not (settings.closed or task.confined):
                is_member = target.pair and task.app == pair.partner(used)
                ways.names[caller, address] = used + _ITSELF if is_member else used
    # A bridge returns no packet to its sender. Docker's proxy at the host port does.
    own_callers = {task.app for task in feed.tasks.values() if task.app in task.uses}
    near = {name: each for name, each in running.items() if each.on_bridge and settings.icc}
    for used in set(ways.names.values()):
        target = feed.targets.get(used.removesuffix(_ITSELF), Target())
        if target.pair and not used.endswith(_ITSELF):
            members = {x.task: _ports(settings, Target((x,)), near) for x in (*target.pair.own, *target.pair.other)}
            ways.pairs[used] = {
                task: own.pop(pair.API_PORT)[0] for task, own in members.items() if pair.API_PORT in own
            }
            ways.targets[used] = members.get((primaries or {}).get(used, ""), {})
            continue
        ports = _ports(
            settings, Target(target.pair.own) if target.pair else target, {} if used in own_callers else near
        )
        ways.targets[used] = {port: [e for e in found if e not in silent] or found for port, found in ports.items()}
    return ways


def _ports(settings: Settings, target: Target, near: Mapping[str, Container]) -> Ports:
    """Lead to the addresses of `near` containers: Docker's proxy is slow, and ends with the engine."""
    ports: Ports = {}
    for instance in target.instances:
        inside = dict(near[instance.task].ports) if instance.task in near else {}
        for dialled, host in instance.ports:
            endpoint = (near[instance.task].address, inside[host]) if host in inside else (instance.address, host)
            ports.setdefault(dialled, []).append(endpoint)
    if settings.edges and not settings.closed:
        ports |= {port: [(edge, port) for edge in settings.edges] for port in target.through_edges}
    return ports
