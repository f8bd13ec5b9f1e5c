"""List the phases of a restore: those of another operation, with each part loaded before anything uses it."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial

from bootstrap.health import marathon
from bootstrap.health.mesos import AGENT
from bootstrap.operations.restore import roles, steps
from bootstrap.operations.restore.bare import RestorePhase
from bootstrap.operations.steps import Step as _Step
from bootstrap.operations.steps import as_in_cluster
from bootstrap.phases.state_copy import admin_of
from bootstrap.topology.backup import ROLE as _BACKUP
from bootstrap.topology.plan import Phase, Plan

_KIND = "restore.steps"
# part -> the role that receives it, and the roles that must not start without it. Parts are loaded in this order.
PARTS: Mapping[str, tuple[str, tuple[str, ...]]] = {
    "zookeeper": ("zookeeper", (marathon.ROLE, "ingress", "console", "registry")),
    "images": ("registry", (marathon.ROLE,)),
    "data": (AGENT, (marathon.ROLE,)),
    "logs": ("elasticsearch", ("log-aggregator", "logs")),
}


def whole(plan: Plan, backup: str, parts: Collection[str]) -> tuple[Phase, ...]:
    """Return the phases that give bare machines those `parts` of a backup for which the plan has a role."""
    everyone = tuple(node.name for node in plan.cluster.nodes)
    first = (_on(steps.BARE, backup, everyone), _on(steps.STATE, backup, (), "bare"))
    phases = list(as_in_cluster(plan.phases, after="state"))
    if schedulers := tuple(node.name for node in plan.cluster.with_role(marathon.ROLE)):
        # Instances spread only over the agents that are registered when they start.
        phases = _waiting(phases, (marathon.ROLE,), AGENT) if plan.cluster.with_role(AGENT) else phases
        phases.append(_on(steps.APPLICATIONS, backup, schedulers, marathon.ROLE))
        phases = _waiting(phases, ("smoke", "verify"), "applications")
    return _with_loads(plan, [*first, *phases], backup, parts)


def admin(plan: Plan, replacement: Sequence[Phase], backup: str, parts: Collection[str]) -> tuple[Phase, ...]:
    """Return the phases that replace the admin node, and load the parts that only it had.

    The replacement counts as unfinished until they are loaded, so that a repeated command continues it.
    """
    *others, finish = replacement
    phases = _with_loads(plan, others, backup, parts)
    return (*phases, replace(finish, needs=(phases[-1].name,)))


def part(plan: Plan, backup: str, name: str) -> tuple[Phase, ...]:
    """Return the phases that load one part into its running service. Images are all that a new admin node waits for."""
    load = _on(steps.LOAD[name], backup, tuple(node.name for node in plan.cluster.with_role(PARTS[name][0])))
    return (load, _on(steps.END_HOLD, backup, (admin_of(plan.cluster),), load.name)) if name == "images" else (load,)


def of_roles(backup: str, places: Sequence[str]) -> tuple[Phase, ...]:
    """Return the phase that loads the data of ROLE/NODE."""
    load = _on(steps.LOAD[roles.PART], backup, roles.nodes(places))
    return (replace(load, function=partial(steps.load_roles, only=places)),)


def _with_loads(plan: Plan, phases: Sequence[Phase], backup: str, parts: Collection[str]) -> tuple[Phase, ...]:
    admins = (admin_of(plan.cluster),)
    phases = _waiting([*phases, _on(steps.HOLD, backup, admins, "salt")], (_BACKUP,), "hold")
    before = _BACKUP  # one load at a time
    for name, (role, users) in PARTS.items():
        if name in parts and (nodes := tuple(node.name for node in plan.cluster.with_role(role))):
            load = _on(steps.LOAD[name], backup, nodes, role, before)
            phases, before = _waiting([*phases, load], (*users, "verify"), load.name), load.name
    if roles.PART in parts and (places := roles.chosen(plan.cluster)):
        # A role's states create its user, so they come first. Then nothing may use the role until it has its data.
        own = dict.fromkeys(each.partition("/")[0] for each in places)
        load = _on(steps.LOAD[roles.PART], backup, roles.nodes(places), *own, before)
        earlier = {each.name for each in _in_order([load, *phases], only=load.name)}
        later = {marathon.ROLE, "smoke", "verify", *(role.name for role in plan.cluster.own_roles)} - earlier
        phases = _waiting([*phases, load], later, load.name)
    return tuple(_in_order([*phases, _on(steps.END_HOLD, backup, admins, "verify")]))


def _on(step: _Step[steps.Restoration, RestorePhase], backup: str, nodes: tuple[str, ...], *needs: str) -> Phase:
    return RestorePhase(step.name, _KIND, needs, nodes, summary=step.summary, function=step.function, backup=backup)


def _waiting(phases: Sequence[Phase], names: Collection[str], need: str) -> list[Phase]:
    return [replace(phase, needs=(*phase.needs, need)) if phase.name in names else phase for phase in phases]


def _in_order(phases: Sequence[Phase], only: str = "") -> Iterator[Phase]:
    """Yield each phase after those that it needs, and otherwise in the given order. `only`: one, with its needs."""
    waiting = {phase.name: phase for phase in phases}

    def place(name: str) -> Iterator[Phase]:
        if phase := waiting.pop(name, None):
            for need in phase.needs:
                yield from place(need)
            yield phase

    for name in [only] if only else [phase.name for phase in phases]:
        yield from place(name)
