"""Derive the plan of each stage: a topology between the old and the new one, and the phases that it needs."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial

from bootstrap.health.mesos import AGENT
from bootstrap.operations.growth import carrying, vacating
from bootstrap.operations.steps import Step
from bootstrap.phases.execute import select
from bootstrap.topology import plan
from bootstrap.topology.ensemble_record import ROLE as ZOOKEEPER
from bootstrap.topology.model import ADMIN_ROLE
from bootstrap.topology.plan import Phase, Plan, in_turn
from bootstrap.topology.sites import INGRESS
from bootstrap.topology.stages import Action, Route, Stage

_PREPARING = ("machines", "artifacts", "preflight")
PROVING = ("smoke", "verify")


def preparation(route: Route) -> Plan:
    """Return the plan that creates and checks each machine for its old and its new roles together."""
    start, end = route.start, route.end
    both = route.cluster({role: start[role] | end[role] for role in end})
    nodes = sorted(both.nodes, key=lambda node: node.name not in start[ADMIN_ROLE])  # the first one has the lock
    made = plan.make(replace(both, nodes=tuple(nodes)))
    return replace(made, phases=select(made, only=_PREPARING))


def of(route: Route, stage: Stage) -> Plan:
    """Return the plan of a stage."""
    hands_over = stage.action in (Action.CARRY, Action.VACATE, Action.ADMIN)
    made = _open_to_next_admin(route, plan.make(route.cluster(stage.before if hands_over else stage.after)))
    made = replace(made, certificates=preparation(route).certificates)  # each new one would restart its services
    if stage.action in (Action.START, Action.SPREAD):
        made = _with_lasting_members(route, made)
    return replace(made, phases=in_turn(*_turns(route, stage, made)))


def _turns(route: Route, stage: Stage, made: Plan) -> list[Phase | Sequence[Phase]]:
    nodes = sorted({name for role in stage.roles for name in (*stage.gained(role), *stage.lost(role))})
    carry = Step("carry", partial(carrying.carry, route, stage)).on(nodes)
    match stage.action:
        case Action.JOIN | Action.START:
            return [_applying(made, stage.roles)]
        case Action.CARRY:
            common = _applying(made, ()) if stage.before == route.start else ()  # else the last stage has applied them
            return [common, Step("install", partial(carrying.install, stage)).on(nodes), carry]
        case Action.SPREAD:
            leaving = sorted(stage.before[AGENT] - route.end[AGENT])
            return [_spreading(route, made), Step("admit", vacating.admit_consoles).on(leaving) if leaving else ()]
        case Action.VACATE:
            return [Step("vacate", partial(vacating.vacate, stage)).on(nodes)]
        case Action.LEAVE:
            return [Step("stop", partial(vacating.stop_member, stage)).on(nodes), _applying(made, stage.roles)]
        case Action.ADMIN:
            return [carry]


def _applying(made: Plan, roles: Collection[str]) -> tuple[Phase, ...]:
    """Return the phases of some roles, after those that every role needs. ZooKeeper needs no others."""
    common = next(phase.needs for phase in select(made) if phase.name == ZOOKEEPER)
    return select(made, only=[*common, *roles], skip=_PREPARING)


def _spreading(route: Route, made: Plan) -> list[Phase]:
    """Return all phases that change nodes. Services that will leave stay as they are, but an edge needs its routes."""
    staying = {role: nodes for role, nodes in route.end.items() if role not in (ADMIN_ROLE, INGRESS)}
    phases = select(made, only=[phase.name for phase in made.phases if phase.name not in (*_PREPARING, *PROVING)])
    return [
        replace(phase, nodes=tuple(name for name in phase.nodes if name in staying[phase.role]))
        if phase.role in staying
        else phase
        for phase in phases
    ]


def _with_lasting_members(route: Route, made: Plan) -> Plan:
    """Give clients only the members of ZooKeeper that stay. That saves each of them a second restart."""
    lasting = plan.make(route.target).pillar[ZOOKEEPER]
    ensemble = made.pillar[ZOOKEEPER]["ensemble"]
    return replace(made, pillar={**made.pillar, ZOOKEEPER: {**lasting, "ensemble": ensemble}})


def _open_to_next_admin(route: Route, made: Plan) -> Plan:
    """Open Salt's ports on the next admin node. Later, its packet filter would shut out the run that opens them."""
    (name,) = route.end[ADMIN_ROLE]
    own = made.node_pillar[name]
    node = {**own["node"], "roles": list(dict.fromkeys((*own["node"]["roles"], ADMIN_ROLE)))}
    return replace(made, node_pillar={**made.node_pillar, name: {**own, "node": node}})
