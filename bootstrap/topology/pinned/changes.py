"""Compare a topology with what the nodes were given, and describe each change that needs data to move."""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from bootstrap.topology import catalogue, component_settings, parts
from bootstrap.topology.model import ADMIN_ROLE, CREATING_DRIVERS, Cluster
from bootstrap.topology.pinned.table import NETWORK, PINS, Pin

AGENT = "mesos-agent"
_REGISTRY, _INDEX, _MASTER = "registry", "elasticsearch", "mesos-master"
_MOVE = "keep the node in the file, without the role, and let a whole run of `bootstrap cluster` move the data"
NAMES = (*(pin.key for pin in PINS), "versions", "address", "node-name", ADMIN_ROLE, _REGISTRY, _INDEX, _MASTER, AGENT)


@dataclass(frozen=True, slots=True)
class Given:
    """What the nodes have. `values`: by the key of a pin. `nodes`: name -> its `address` and `roles`."""

    values: Mapping[str, str]
    nodes: Mapping[str, Mapping[str, Any]]
    index_version: str = ""

    def with_role(self, role: str) -> tuple[str, ...]:
        """Return the names of the nodes that had a role."""
        return tuple(sorted(name for name, facts in self.nodes.items() if role in facts["roles"]))


@dataclass(frozen=True, slots=True)
class Change:
    """A difference. `name`: one of NAMES. It does harm if the shell condition `stored` holds on one of `nodes`.

    Without a condition, it does harm in every environment that has stored anything.
    """

    name: str
    what: str
    why: str
    way: str
    nodes: tuple[str, ...] = ()
    stored: str = ""
    for_life: bool = False


def values(document: Mapping[str, Any]) -> dict[str, str]:
    """Return the value of each pin in a cluster.yaml, or in the pillar of any release."""
    found = {}
    for pin in PINS:
        component, _, key = pin.key.partition(".")
        if key:
            own = (document.get("settings") or {}).get(component) or {}
            settings = dict(flat(component_settings.merged(component_settings.defaults(component), own)))
            text = str(settings.get(pin.overridden_by, settings.get(key, pin.default)))
        else:
            text = str(document.get("env" if pin.key == "name" else pin.key, ""))
        found[pin.key] = posixpath.normpath(text) if pin.unit else text
    return found


def wanted(cluster: Cluster) -> dict[str, str]:
    """Return the value of each pin in a topology."""
    fields = {"env": cluster.env, "domain": cluster.domain, "network": cluster.network}
    return values({**fields, "settings": cluster.settings})


def flat(settings: Mapping[str, Any], above: str = "") -> Iterator[tuple[str, Any]]:
    """Yield each value with its dotted key. Elasticsearch reads `a.b: 1` like `a: {b: 1}`."""
    for key, value in settings.items():
        if isinstance(value, Mapping) and value:
            yield from flat(value, f"{above}{key}.")
        else:
            yield f"{above}{key}", value


def find(given: Given, cluster: Cluster, leaving: Collection[str] = (), moving: Collection[str] = ()) -> list[Change]:
    """Return all changes. `leaving`: nodes that an operation removes or replaces, with checks of its own.

    `moving`: roles that take their data along, from the nodes that are still in the topology.
    """
    listed = {node.name for node in cluster.nodes}
    staying = Given(given.values, {name: facts for name, facts in given.nodes.items() if name not in leaving})
    return [
        *_of_settings(given, cluster),
        *_of_versions(given, cluster),
        *_of_nodes(staying, cluster),
        *(each for each in _of_roles(staying, cluster) if each.name not in moving or set(each.nodes) - listed),
    ]


def _of_settings(given: Given, cluster: Cluster) -> Iterator[Change]:
    now = wanted(cluster)
    for pin in PINS:
        old, new, nodes = given.values.get(pin.key), now[pin.key], given.with_role(pin.role)
        if old is None or old == new or not nodes or not _has_effect(pin, cluster):
            continue
        what = f"{pin.key}: {old or 'not set'} -> {new or 'not set'}"
        if pin.unit:
            yield Change(pin.key, what, pin.why, _moving(pin, old, new), nodes, _left_behind(old, new))
        else:
            yield Change(pin.key, what, pin.why, pin.way, nodes, pin.stored or _ran(cluster, pin.role), pin.for_life)


def _has_effect(pin: Pin, cluster: Cluster) -> bool:
    if pin is NETWORK:  # on existing hosts, a run rewrites all that follows from it
        return cluster.driver in CREATING_DRIVERS
    component, _, key = pin.key.partition(".")
    return not key or (bool(cluster.with_role(pin.role)) and component in cluster.roles[pin.role].components)


def _ran(cluster: Cluster, role: str) -> str:
    return f"systemctl is-enabled -q {cluster.roles[role].unit}"


def _left_behind(old: str, new: str) -> str:
    """Return the condition that `old` has files outside of `new`. Salt writes `myid` before ZooKeeper has data."""
    old, new = shlex.quote(old), shlex.quote(new)
    files = f"find -H {old} -path {new} -prune -o -type f ! -name myid -print -quit"
    return f'[ ! {old} -ef {new} ] && [ -n "$({files})" ]'


def _moving(pin: Pin, old: str, new: str) -> str:
    """Return how to move a folder. The link lets the service run with either value, so a majority always serves."""
    if f"{new}/".startswith(f"{old}/") or f"{old}/".startswith(f"{new}/"):
        return "one folder contains the other, so move to a third folder first"
    steps = (
        ("mkdir", "-p", posixpath.dirname(new)),
        ("systemctl", "stop", *pin.unit.split()),
        ("mv", "-T", old, new),
        ("ln", "-s", new, old),
        ("systemctl", "start", *pin.unit.split()),
    )
    drained = " while it is drained" if pin.role in (AGENT, "docker") else ""
    commands = list(map(shlex.join, steps))
    if pin.role == AGENT:
        commands.insert(2, _unbinding(old))
    script = " && ".join(commands)
    wait = "Wait for a healthy `bootstrap status` in between"
    return f"on one node after another, run as root{drained}: `{script}`. {wait}. Then repeat this command"


def _unbinding(folder: str) -> str:
    """Return how to undo the mount of an agent's folder on itself, which Mesos may leave. A disk stays mounted."""
    path, bound = shlex.quote(folder), shlex.quote(f"/{posixpath.basename(folder)}]")
    return f"if findmnt -no SOURCE -M {path} | grep -qF {bound}; then umount {path}; fi"


def _of_versions(given: Given, cluster: Cluster) -> Iterator[Change]:
    if not (old := given.index_version) or not cluster.with_role(_INDEX):
        return
    new = catalogue.chosen(catalogue.load(), cluster.versions)[cluster.roles[_INDEX].artifacts[0]].version
    before, after = ([int(number) for number in re.findall(r"[0-9]+", each)] for each in (old, new))
    if after < before:
        yield Change(
            "versions",
            f"version of {_INDEX}: {old} -> {new}",
            "it cannot read the data of a newer version",
            "run `bootstrap restore` on bare machines, with a backup from before the upgrade",
            given.with_role(_INDEX),
            f"systemctl cat {_INDEX} | grep -qF {shlex.quote(f'-{old}/')}",  # a failed upgrade was undone
        )


def _of_nodes(given: Given, cluster: Cluster) -> Iterator[Change]:
    addresses = {node.name: str(node.address) for node in cluster.nodes}
    newcomers = {address: name for name, address in addresses.items() if name not in given.nodes}
    for name, facts in sorted(given.nodes.items()):
        if name in addresses and addresses[name] != facts["address"]:
            yield _of_address(cluster, name, facts, addresses[name])
        elif name not in addresses and (heir := newcomers.get(facts["address"])):
            yield Change(
                "node-name",
                f"name of {facts['address']}: {name} -> {heir}",
                "keys, ensembles and releases with `data` know nodes by their names",
                f"with the old name in the file, run `bootstrap node remove {name}`, then add a bare {heir}. "
                "If the topology cannot do without it, take a backup and run `bootstrap restore` on bare machines",
            )


def _of_address(cluster: Cluster, name: str, facts: Mapping[str, Any], new: str) -> Change:
    """Return the change. Stored data knows an agent only by its name, so the same machine may move."""
    what = f"address of {name}: {facts['address']} -> {new}"
    why = "ensembles and releases with `uses` know servers by their addresses"
    replace = f"give that address to a bare machine, and run `bootstrap node replace {name}`"
    restore = "For all nodes at once, take a backup and run `bootstrap restore` on bare machines"
    if name not in {node.name for node in parts.existing(cluster).nodes}:
        return Change("address", what, "a machine that we create keeps its address", f"{replace}. {restore}")
    if all(role in cluster.roles and cluster.roles[role].worker for role in facts["roles"]):
        why = "another machine there would lack the node's tasks and `data` folders"
        way = f"give that address to the present machine, and run `bootstrap cluster`. Or {replace}"
        another = f"! grep -Eqsx {shlex.quote(f'id: [^a-z0-9]?{name}[^a-z0-9]?')} /etc/salt/minion"  # YAML may quote it
        return Change("address", what, why, way, (name,), another)
    uses = ", then deploy the applications with `uses` again" if "ingress" in facts["roles"] else ""
    move = f"take a backup, move only this server, and run `bootstrap cluster --accept-change address`{uses}"
    return Change("address", what, why, f"{move}. Or {replace}. {restore}")


def _of_roles(given: Given, cluster: Cluster) -> Iterator[Change]:
    """Yield roles that leave their data. Validation has the rules for ZooKeeper's members and ids."""
    for role in (ADMIN_ROLE, _REGISTRY, _INDEX, _MASTER, AGENT):
        before, now = given.with_role(role), {node.name for node in cluster.with_role(role)}
        gone = tuple(name for name in before if name not in now)
        if not gone:
            continue
        what = f"role {role}: no longer on {', '.join(gone)}"
        if role == ADMIN_ROLE:
            way = f"{_MOVE}. If its machine is lost: `bootstrap node replace {gone[0]}`"
            yield Change(role, what, "that node has the lock and the shared state", way)
        elif role == _REGISTRY:
            key = "utopia-registry.data_dir"
            images = f"{given.values.get(key) or wanted(cluster)[key]}/docker/registry/v2/repositories"
            way = (
                f"{_MOVE}. With a backup instead, run "
                "`bootstrap cluster --accept-change registry --skip verify`, then `bootstrap restore --part images`"
            )
            stored = f"ls {shlex.quote(images)} | grep -qvx base"  # each run pushes the base image
            yield Change(role, what, "that node has the images of all releases", way, gone, stored)
        elif role == AGENT:
            way = f"{_MOVE}. Or use `utopia data move`, or give them up with `bootstrap node remove`"
            yield Change(role, what, "`data` folders stay on their host", way, gone)
        elif now and (now.isdisjoint(before) or (role == _INDEX and len(gone) > 1)):
            way = f"{_MOVE}. For lost members, use `bootstrap node replace`, or a backup and `bootstrap restore`"
            yield Change(role, what, "the other members may not have their data", way, gone, _ran(cluster, role))
