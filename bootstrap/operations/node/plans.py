"""List the phases of each operation on nodes. Nothing is changed, and no machine is asked."""

from __future__ import annotations

from collections.abc import Collection

from bootstrap.base.errors import RefusedError, UsageError
from bootstrap.health import marathon
from bootstrap.health.mesos import AGENT, MASTER
from bootstrap.operations.node import steps
from bootstrap.operations.node.order import Operation, Order
from bootstrap.operations.steps import Step, as_in_cluster
from bootstrap.phases.live import scheduler
from bootstrap.phases.state_copy import admin_of
from bootstrap.phases.upgrade import CHANGING
from bootstrap.topology import ensemble_record
from bootstrap.topology.plan import Phase, Plan, in_turn

_KIND = "node.steps"
_LEAVE = (steps.CHECK, steps.VACATE, steps.RETIRE, steps.RELEASE)


def phases(order: Order, plan: Plan, replacing: Collection[str] = ()) -> tuple[Phase, ...]:
    """Return the phases. `replacing`: nodes whose old machines have left in an earlier run. Raise OperatorError."""
    if order.action == "replace":
        return _replace(order, plan, tuple(name for name in order.nodes if name not in replacing))
    if order.action == "reboot":
        return _on(order.nodes, steps.CHECK, steps.REBOOT)
    return _remove(order, plan) if order.action == "remove" else _drain_or_resume(order)


def _drain_or_resume(order: Order) -> tuple[Phase, ...]:
    if not scheduler.can_drain(order.after):
        raise UsageError(
            f"{order.after.env} has no scheduler that can drain",
            cause=f"only the provider {scheduler.PROVIDER} of the role {marathon.ROLE} has drains",
            next_step="bootstrap nodes",
        )
    agents = {node.name for node in order.after.with_role(AGENT)}
    if order.action == "drain" and (others := [name for name in order.nodes if name not in agents]):
        raise UsageError(
            f"only agents can be drained, and {', '.join(others)} lacks the role {AGENT}",
            cause="other nodes run no applications, and need no drain before a reboot",
            next_step=f"bootstrap node reboot {others[0]}",
        )
    return _on(order.nodes, steps.DRAIN if order.action == "drain" else steps.RESUME)


def _remove(order: Order, plan: Plan) -> tuple[Phase, ...]:
    leave = _on(order.nodes, *_LEAVE, *([steps.TOPOLOGY] if order.edit else []))
    others = [phase for phase in plan.phases if phase.kind in CHANGING]
    forget = steps.FORGET.on(order.nodes, *(phase.name for phase in others), kind=_KIND)
    return (*leave, *as_in_cluster(others, after=leave[-1].name), forget)


def _replace(order: Order, plan: Plan, leaving: tuple[str, ...]) -> tuple[Phase, ...]:
    if (admin := admin_of(order.after)) in order.nodes and len(order.nodes) > 1:
        step = f"first: bootstrap node replace {admin}"
        raise RefusedError(f"the replacement of other nodes needs {admin}", next_step=step)
    for role in (ensemble_record.ROLE, MASTER):
        if len(names := [node.name for node in order.after.with_role(role) if node.name in order.nodes]) > 1:
            raise RefusedError(
                f"{', '.join(names)} would all start without the data of {role}",
                cause="with a member that lags behind, empty members can be a majority",
                next_step=f"one at a time: bootstrap node replace {names[0]}",
            )
    leave = in_turn(*(_on(leaving, *_LEAVE, steps.FORGET) if leaving else ()), *_on(order.nodes, steps.EXPECT))
    finish = steps.FINISH.on(order.nodes, *(phase.name for phase in plan.phases), kind=_KIND)
    return (*leave, *as_in_cluster(plan.phases, after=leave[-1].name), finish)


def _on(nodes: tuple[str, ...], *listed: Step[Operation, Phase]) -> tuple[Phase, ...]:
    return in_turn(*(step.on(nodes, kind=_KIND) for step in listed))
