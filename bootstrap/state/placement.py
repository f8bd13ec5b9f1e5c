"""Record which roles run on which node. A topology says where they should run, which differs while roles move."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from ipaddress import IPv4Address

from bootstrap.state import node_records
from bootstrap.state.node_records import MOVING, PLACED, Facts
from bootstrap.topology import backup, config, ensemble_record
from bootstrap.topology.ensemble_record import ROLE as ZOOKEEPER
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.stages import Route

_ALL = "*"
_NEW: Facts = {"roles": [], "former": [], "attributes": {}, "resources": {}, "compact": False}


def route(target: Cluster, unmoved: Collection[str] = ()) -> Route | None:
    """Return the way to a topology, or None if no run of this release has recorded the roles."""
    records, members = node_records.read(target.env, PLACED), ensemble_record.read(target.env)
    if not records or not members or target.upgrade_from:
        return None
    ids, known = config.remembered_ids(target.env), {}
    for name, facts in (dict.fromkeys(members, _NEW) | records).items():
        roles = [role for role in facts["roles"] if role != ZOOKEEPER] + [ZOOKEEPER] * (name in members)
        # The topology has the address.
        sizes = {key: facts[key] for key in ("attributes", "resources", "compact")}
        known[name] = Node(name, IPv4Address(0), tuple(roles), ids.get(name), **sizes)
    return Route(target, known, unmoved, {name for name, facts in records.items() if ZOOKEEPER in facts["former"]})


def due(target: Cluster, unmoved: Collection[str] = ()) -> Route | None:
    """Return the route if roles must move or be retired, or if a move is unfinished."""
    found = route(target, unmoved)
    return found if found and (found.stages() or surplus(target) or notes(target.env)) else None


def add(cluster: Cluster, roles: Mapping[str, Collection[str]]) -> bool:
    """Record that nodes run these roles. A role that carries its data has no other nodes. Return if that is news."""
    before = node_records.read(cluster.env, PLACED)
    sole = {role for role in roles if cluster.roles[role].carry}
    records = {name: _without(facts, sole) for name, facts in before.items()}
    second = [node.name for node in backup.nodes(cluster)[1:]]  # no role of its own node implies that service
    for node in cluster.nodes:
        own = {role for role in node.roles if role in sole or node.name in roles.get(role, ())}
        if own := {
            role for role in own if not cluster.roles[role].added or (role == backup.ROLE and node.name in second)
        }:
            facts = {**records.get(node.name, _NEW), "compact": node.compact}
            if "mesos-agent" in own:
                facts |= {"attributes": dict(node.attributes), "resources": dict(node.resources)}
            now = {"roles": sorted({*facts["roles"], *own}), "former": sorted(set(facts["former"]) - own)}
            records[node.name] = facts | now
    node_records.update(cluster.env, PLACED, records)
    return records != before


def give_up(env: str, name: str, roles: Collection[str]) -> None:
    """Record that a node no longer runs these roles, and still has their files."""
    facts = node_records.read(env, PLACED).get(name, _NEW)
    node_records.update(env, PLACED, {name: _without({**facts, "roles": [*facts["roles"], *roles]}, roles)})


def surplus(target: Cluster, *, only_own: bool = False) -> dict[str, list[str]]:
    """Return the nodes that have services or files of roles which the topology does not give them, with these roles."""
    records, found = node_records.read(target.env, PLACED), {}
    known = {name for name, role in target.roles.items() if role.folder or not only_own}
    for node in target.nodes:
        facts = records.get(node.name, _NEW)
        if roles := {*facts["roles"], *facts["former"]} & known - set(node.roles):
            found[node.name] = sorted(roles)
    return found


def unlisted(target: Cluster) -> list[str]:
    """Return the site's roles that nodes still run, although the topology no longer says how to stop them."""
    records = node_records.read(target.env, PLACED)
    return sorted(
        {role for node in target.nodes for role in records.get(node.name, _NEW)["roles"]} - target.roles.keys()
    )


def clear(env: str, name: str, roles: Collection[str]) -> None:
    """Record that nothing of these roles is left on a node."""
    facts = node_records.read(env, PLACED)[name]
    rest = {key: sorted(set(facts[key]) - set(roles)) for key in ("roles", "former")}
    node_records.update(env, PLACED, {name: {**facts, **rest}})


def notes(env: str) -> Facts:
    """Return the notes of an unfinished move, or {}."""
    return node_records.read(env, MOVING).get(_ALL, {})


def note(env: str, facts: Facts | None) -> None:
    """Add to the notes of a move. None ends it."""
    node_records.update(env, MOVING, {_ALL: None if facts is None else {**notes(env), **facts}})


def _without(facts: Facts, roles: Collection[str]) -> Facts:
    lost = set(facts["roles"]) & set(roles)
    return {**facts, "roles": sorted(set(facts["roles"]) - lost), "former": sorted({*facts["former"], *lost})}
