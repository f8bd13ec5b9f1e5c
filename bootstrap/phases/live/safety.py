"""Refuse what would lose a majority, the last edge or the last copy of data. Services are asked what runs now."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from bootstrap.base import paths
from bootstrap.base.errors import RefusedError
from bootstrap.health.mesos import AGENT
from bootstrap.phases import Context
from bootstrap.phases.live import index, last_copies, members, zookeeper_files
from bootstrap.topology import edge_address, role_table
from bootstrap.topology.model import Cluster
from bootstrap.topology.sites import INGRESS
from bootstrap.topology.stores import ZOOKEEPER

MASTER = "mesos-master"
ROLES = (*role_table.majorities(), INGRESS)  # whose downtime an operator can accept


def guarded(cluster: Cluster) -> tuple[str, ...]:
    """Return the roles whose downtime needs the operator's consent."""
    return (*ROLES, *(role.name for role in cluster.own_roles))


def refuse_loss(
    context: Context,
    nodes: Collection[str],
    *,
    for_good: bool,
    accepted: Collection[str] = (),
    lost: Collection[str] = (),
    shards_move: bool = False,
) -> None:
    """Raise RefusedError with all reasons why `nodes` may not stop together, for a while or `for_good`.

    `accepted`: the values of --accept-downtime. They count only where no other member could take over.
    `lost`: the values of --accept-data-loss. `shards_move`: the caller moves the shards of running members first.
    """
    lines: list[str] = []
    damage: list[str] = []
    for role in guarded(context.cluster):
        every = [node.name for node in context.cluster.with_role(role)]
        if not set(every).isdisjoint(nodes):
            serving = members.serving(context, role)
            if role == INGRESS:  # while the common address works, users reach only the edges that can take it
                serving = members.serving(context, edge_address.ROLE) or serving
            alone = context.cluster.roles[role].leader != role_table.MAJORITY
            lines += judge(role, every, serving, nodes, for_good=for_good, accepted=accepted, alone=alone)
            if role == index.ROLE and serving and len(every) > 1 and not for_good and role not in accepted:
                lines += _unserved_shards(context, nodes)
            if role == ZOOKEEPER and not serving.keys().isdisjoint(nodes):
                damage += zookeeper_files.risks(context, serving)
    if lines and not for_good and len(context.cluster.nodes) == 1:  # one consent is enough for everything
        remedy = f"it is the only host, so the platform and all applications stop: add --accept-downtime {AGENT}"
        lines = [] if AGENT in accepted else [remedy]
    lines = damage or lines  # no consent to downtime covers it
    if for_good:
        found, given_up = last_copies.find(context, nodes, shards_move=shards_move), {n.removeprefix("/") for n in lost}
        lines += last_copies.refusals(context, [copy for copy in found if copy.name not in given_up])
    if lines:
        raise RefusedError(
            f"{', '.join(sorted(nodes))} cannot {'leave' if for_good else 'stop'} without a loss",
            where=f"environment {context.cluster.env}",
            lines=lines,
            next_step=f"do what the lines say, then run the same command again ({paths.doc('operate/nodes.md')})",
        )


def judge(
    role: str,
    every: Collection[str],
    serving: Collection[str],
    nodes: Collection[str],
    *,
    for_good: bool,
    accepted: Collection[str] = (),
    alone: bool = False,
) -> Iterator[str]:
    """Yield why a role cannot do without `nodes`. `every`: its members. `serving`: those that work now.

    `alone`: one member is enough.
    """
    alone = alone or role == INGRESS
    needed = 1 if alone else len(every) // 2 + 1
    staying = [name for name in serving if name not in nodes]
    keeps_data = for_good and not alone
    if len(staying) >= needed:
        return
    # Members of ZooKeeper and the index serve only with a majority, also if the ensemble is smaller by now.
    if len(staying) == len(serving) and (not keeps_data or (staying and role != MASTER)):
        return  # those that leave are down already
    down = [name for name in every if name not in serving and name not in nodes]
    fact = f"{role}: {len(staying)} of {len(every)} would serve, and it needs {needed}"
    if len(every) - 1 < needed and keeps_data:
        yield f"{fact}: give the role to more nodes first"
    elif len(every) - 1 < needed:
        if role not in accepted:
            yield f"{fact}: give the role to more nodes, or add --accept-downtime {role}"
    elif down:
        yield f"{fact}: repair {', '.join(down)} first"
    else:
        yield f"{fact}: take fewer nodes at once"


def _unserved_shards(context: Context, nodes: Collection[str]) -> Iterator[str]:
    if alone := index.only_on(index.shards(context), nodes):
        yield (
            f"{index.ROLE}: no other member has all shards of {', '.join(alone[:5])}: wait until bootstrap status "
            f"shows it green, or add --accept-downtime {index.ROLE}"
        )
