"""Describe a used application for the agents of its callers. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from services.scheduler.definitions import calls
from services.scheduler.definitions.app import App
from services.scheduler.instances.instance import Condition, Instance
from utopia_lib.base.numbers import whole
from utopia_lib.messages import links
from utopia_lib.model.definition import labels

_HTTP, _HTTPS = 80, 443
_OUT_OF_REACH = (Condition.UNREACHABLE, Condition.UNREACHABLE_INACTIVE)


def serving(app: App, instances: Collection[Instance]) -> list[Instance]:
    """Return the instances that get new connections.

    Without a healthy one, return those that have been healthy, as routers do. They may still serve most calls.
    """
    ready = [each for each in instances if each.host_ports and (each.ready or not app.readiness_checks)]
    healthy = [each for each in ready if each.condition is Condition.RUNNING and _is_healthy(each)]
    return sorted(healthy or filter(_is_last_resort, ready), key=lambda each: each.id)


def members(app: App | None, instances: Collection[Instance]) -> list[Instance]:
    """Return the instances of a pair's member. One that is being stopped serves until it has handed over."""
    found = (each for each in instances if each.host_ports and not each.condition.is_terminal)
    return sorted(found, key=lambda each: each.id) if app and labels.STANDBY in app.labels else []


def pair(own: Collection[Instance], other: Collection[Instance], addresses: Mapping[str, str]) -> links.Pair:
    """Return both members for the agents."""

    def located(instances: Collection[Instance]) -> tuple[links.Instance, ...]:
        known = (each for each in instances if addresses[each.hostname])
        return tuple(links.Instance(x.task_id, addresses[x.hostname], _ports(x, x.own_ports, {})) for x in known)

    return links.Pair(located(own), located(other))


def target(app: App, instances: Collection[Instance], addresses: Mapping[str, str]) -> links.Target:
    """Return the target with these instances. The ports of the edges stay valid, because callers dial them too."""
    declared, tcp = calls.own_ports(app), calls.edge_ports(app)
    former = {port: index for port, index in ({_HTTP: 0} | tcp).items() if port not in declared}
    by_edges = [*former] if labels.HTTP2 in app.labels or labels.ALLOW in app.labels else []
    if declared and _HTTPS not in declared and app.labels.get(labels.SERVED) != "false":
        by_edges.append(_HTTPS)
    if labels.PREVIEW in app.labels:
        by_edges = []  # callers send the parent's host name, which an edge would lead to the parent
        former |= {port: 0} if (port := whole(app.labels.get(labels.PREVIEW_PORT, ""), 1, 65535)) else {}
    found = tuple(
        links.Instance(each.task_id, addresses[each.hostname], _ports(each, each.own_ports or declared, former))
        for each in instances
        if addresses[each.hostname]
    )
    return links.Target(found, tuple(tcp), tuple(by_edges))


def _ports(instance: Instance, own: tuple[int, ...], former: Mapping[int, int]) -> tuple[tuple[int, int], ...]:
    found: dict[int, int] = {}
    for port, index in (*((port, index) for index, port in enumerate(own)), *former.items()):
        if port and index < len(instance.host_ports):
            found.setdefault(port, instance.host_ports[index])
    return tuple(found.items())


def _is_healthy(instance: Instance) -> bool:
    return not instance.checks if instance.healthy is None else instance.healthy


def _is_last_resort(instance: Instance) -> bool:
    runs = instance.condition in (Condition.RUNNING, *_OUT_OF_REACH)
    return runs and instance.was_healthy and bool(instance.health or _is_healthy(instance))
