"""List the phases of `bootstrap restore --part zookeeper` and of `bootstrap recovery`. Pure."""

from __future__ import annotations

from dataclasses import replace

from bootstrap.health import elasticsearch, marathon, zookeeper
from bootstrap.operations.recovery import steps
from bootstrap.operations.recovery.steps import CLIENTS, WRITERS
from bootstrap.operations.rotation import key_rotation
from bootstrap.operations.steps import Step
from bootstrap.topology import backup
from bootstrap.topology.plan import Phase, Plan, in_turn


def restore(plan: Plan, *, other_key: bool) -> tuple[Phase, ...]:
    """Return the phases that load a backup. `other_key`: the key of secrets was rotated since."""
    rotation = [replace(each, name=f"key:{each.name}") for each in key_rotation.phases(plan)] if other_key else []
    return in_turn(
        _on(plan, steps.HOLD, backup.ROLE),
        _on(plan, steps.STOP, *WRITERS),
        _on(plan, steps.ENSEMBLE, zookeeper.ROLE),
        _trees(plan),
        _on(plan, steps.LOAD, zookeeper.ROLE),
        _on(plan, steps.START, *WRITERS),
        _on(plan, steps.ADOPT, marathon.ROLE),
        _on(plan, steps.INDEX, elasticsearch.ROLE),
        _on(plan, steps.OLD_KEY, marathon.ROLE) if other_key else (),
        *rotation,
        _on(plan, steps.REJOIN, *CLIENTS),
        _on(plan, steps.RELEASE, backup.ROLE),
    )


def anew(plan: Plan) -> tuple[Phase, ...]:
    """Return the phases that give the lost data up."""
    return in_turn(
        _trees(plan),
        _on(plan, steps.ANEW, marathon.ROLE),
        _on(plan, steps.ADOPT, marathon.ROLE),
        _on(plan, steps.INDEX, elasticsearch.ROLE),
        _on(plan, steps.REJOIN, *CLIENTS),
        _on(plan, steps.RELEASE, backup.ROLE),
    )


def rewind(plan: Plan, files: Phase, mark: Phase) -> tuple[Phase, ...]:
    """Return the phases of a restore in which `files` gives the members an earlier state of their own."""
    return in_turn(
        _on(plan, steps.STOP, *WRITERS),
        files,
        _trees(plan),
        mark,
        _on(plan, steps.START, *WRITERS),
        _on(plan, steps.SETTLE, marathon.ROLE),
        _on(plan, steps.INDEX, elasticsearch.ROLE),
        _on(plan, steps.REJOIN, *CLIENTS),
    )


def end(plan: Plan) -> tuple[Phase, ...]:
    """Return the phase that ends newer tasks."""
    return _on(plan, steps.END, marathon.ROLE)


def _on(plan: Plan, step: Step[steps.Order, Phase], *roles: str) -> tuple[Phase, ...]:
    """Return the step on the nodes of these roles, or nothing if there are none."""
    nodes = [node.name for node in plan.cluster.nodes if set(roles) & set(node.roles)]
    return (step.on(nodes, kind="recovery.steps"),) if nodes else ()


def _trees(plan: Plan) -> Phase:
    role = next(phase for phase in plan.phases if phase.name == zookeeper.ROLE)
    return replace(role, summary="all members run, and each tree gets its owner, as in bootstrap cluster")
