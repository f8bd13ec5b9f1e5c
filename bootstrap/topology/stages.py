"""Derive the safe stages from the roles that nodes have to those that the topology gives them. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from enum import StrEnum

from bootstrap.topology import backup, component_settings
from bootstrap.topology.ensemble_record import ROLE as ZOOKEEPER
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, Cluster, Node
from bootstrap.topology.rules.ensemble_steps import is_one_step
from utopia_lib.model.names import some

Holders = Mapping[str, frozenset[str]]  # role -> its nodes
_AGENT = "mesos-agent"


class Action(StrEnum):
    """What a stage does."""

    JOIN = "join"  # ZooKeeper gets one member
    CARRY = "carry"  # roles stop, and their data is copied to their new nodes
    START = "start"  # these roles start there
    SPREAD = "spread"  # all other roles start on their new nodes, and clients learn of them
    VACATE = "vacate"  # instances, data and shards leave the old nodes, whose services then stop
    LEAVE = "leave"  # ZooKeeper loses one member
    ADMIN = "admin"  # the admin node hands over


@dataclass(frozen=True, slots=True)
class Stage:
    """One stage, with the holders of all roles before and after it."""

    action: Action
    roles: tuple[str, ...]
    before: Holders
    after: Holders

    def gained(self, role: str) -> list[str]:
        """Return the nodes that get a role."""
        return sorted(self.after[role] - self.before[role])

    def lost(self, role: str) -> list[str]:
        """Return the nodes that lose a role."""
        return sorted(self.before[role] - self.after[role])

    @property
    def name(self) -> str:
        """Return a name that no other stage of the route has."""
        return "-".join((self.action, *self.gained(ZOOKEEPER), *self.lost(ZOOKEEPER)))

    @property
    def summary(self) -> str:
        """Return what changes, for people."""
        changes = [
            f"{role} {' '.join(f'{word} {some(nodes)}' for word, nodes in ways if nodes)}".strip()
            for role in self.roles
            for ways in [(("from", self.lost(role)), ("to", self.gained(role)))]
        ]
        return "; ".join(changes) or "all services get their new settings"


@dataclass(frozen=True, slots=True)
class Route:
    """The way to `target`. `known`: the nodes as they were set up, with the roles that they have now.

    `unmoved`: roles whose data the operator leaves behind. `stopped`: ZooKeeper members that have begun to leave.
    """

    target: Cluster
    known: Mapping[str, Node]
    unmoved: Collection[str] = ()
    stopped: Collection[str] = ()

    @property
    def end(self) -> Holders:
        """Return the holders in the topology."""
        return self._holders(self.target.nodes)

    @property
    def guided(self) -> tuple[str, ...]:
        """Return the roles that move in stages. Nodes that have left the topology are a matter for `node remove`."""
        rows, now, end = self.target.roles, self._holders(self.known.values()), self.end
        listed, workers = {node.name for node in self.target.nodes}, (_AGENT, *rows[_AGENT].beside)
        return tuple(
            role
            for role in end
            if (rows[role].stop or rows[role].carry or role in workers) and role not in self.unmoved
            if end[role] and now[role] & listed and (role in workers or now[role] <= listed)
        )

    @property
    def start(self) -> Holders:
        """Return the holders before the first stage. Roles that are not guided count as arrived."""
        now, listed = self._holders(self.known.values()), {node.name for node in self.target.nodes}
        return {**self.end, **{role: now[role] & listed for role in self.guided}}

    @property
    def leaps(self) -> tuple[str, ...]:
        """Return the roles that would lose their data or their majority without stages."""
        start, end = self.start, self.end
        carried = tuple(role for role in end if self._is_carried(role, start, end))
        return carried if is_one_step(start[ZOOKEEPER], end[ZOOKEEPER]) else (ZOOKEEPER, *carried)

    def stages(self) -> tuple[Stage, ...]:
        """Return the stages before the usual run. There are none if roles are only added, and that is safe."""
        now, end, found = self.start, self.end, []
        if self.leaps or any(now[role] - end[role] for role in end):
            for action, changes in self._changes(now, end):
                found.append(Stage(action, tuple(changes), now, now := {**now, **changes}))
        return tuple(found)

    def cluster(self, holders: Holders) -> Cluster:
        """Return the topology with these holders."""
        nodes = [self._node(node, holders) for node in self.target.nodes]
        second = backup.second(self.target.settings, ((node.name, node.roles) for node in nodes))
        nodes = [replace(node, roles=(*node.roles, backup.ROLE)) if node.name == second else node for node in nodes]
        return replace(self.target, nodes=tuple(nodes))

    def _changes(self, start: Holders, end: Holders) -> Iterator[tuple[Action, Holders]]:
        members = start[ZOOKEEPER]
        for name in sorted((members - end[ZOOKEEPER]) & set(self.stopped)):
            yield Action.LEAVE, {ZOOKEEPER: (members := members - {name})}
        for name in sorted(end[ZOOKEEPER] - members):
            yield Action.JOIN, {ZOOKEEPER: (members := members | {name})}
        others = [role for role in end if start[role] != end[role] and role not in (ZOOKEEPER, ADMIN_ROLE)]
        if carried := {role: end[role] for role in others if self._is_carried(role, start, end)}:
            yield Action.CARRY, carried
            yield Action.START, carried
        others = [role for role in others if role not in carried]
        leaving = {role: end[role] for role in others if start[role] - end[role]}
        if leaving or members != end[ZOOKEEPER] or start[ADMIN_ROLE] != end[ADMIN_ROLE]:
            yield Action.SPREAD, {role: start[role] | end[role] for role in others if end[role] - start[role]}
        if leaving:
            yield Action.VACATE, leaving
        for name in sorted(members - end[ZOOKEEPER]):
            yield Action.LEAVE, {ZOOKEEPER: (members := members - {name})}
        if start[ADMIN_ROLE] != end[ADMIN_ROLE]:
            yield Action.ADMIN, {ADMIN_ROLE: end[ADMIN_ROLE]}

    def _is_carried(self, role: str, start: Holders, end: Holders) -> bool:
        """Return whether its data is copied. Without a leader, a further member starts empty beside the others."""
        row = self.target.roles[role]
        return bool(row.carry and (start[role] != end[role] if row.leader else start[role] - end[role]))

    def _holders(self, nodes: Collection[Node]) -> Holders:
        written = (name for name, row in self.target.roles.items() if not row.added and name != BASE_ROLE)
        return {role: frozenset(node.name for node in nodes if role in node.roles) for role in written}

    def _node(self, node: Node, holders: Holders) -> Node:
        """Return a node with the id and the sizes that a role needs until it has left."""
        old = self.known.get(node.name, node)
        had = with_added(self.target, (role for role in holders if node.name in holders[role]), BASE_ROLE)
        roles = tuple(role for role in dict.fromkeys((*node.roles, *had)) if role in had)  # files have this order
        agent = old if _AGENT in roles and _AGENT not in node.roles else node
        number = (node.zookeeper_id or old.zookeeper_id) if ZOOKEEPER in roles else None
        node = replace(node, compact=node.compact or (old.compact and not set(roles) <= set(node.roles)))
        return replace(node, roles=roles, zookeeper_id=number, attributes=agent.attributes, resources=agent.resources)


def with_added(cluster: Cluster, roles: Iterable[str], *implied: str) -> tuple[str, ...]:
    """Return `roles`, and those that the settings add to their nodes or to those of `implied`."""
    own = tuple(roles)
    added = (name for name, row in cluster.roles.items() if row.added.get("to") in (*own, *implied))
    return (*own, *(name for name in added if component_settings.at(cluster.settings, cluster.roles[name].added["by"])))
