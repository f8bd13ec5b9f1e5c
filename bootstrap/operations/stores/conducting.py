"""Survey a store, take one way back, and survey it again, until it is intact. So the same command continues."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from dataclasses import dataclass
from functools import partial

from bootstrap.base.errors import NotReadyError, RefusedError, UsageError
from bootstrap.base.report import Report
from bootstrap.operations.run import _guard_change, run_operation
from bootstrap.operations.steps import Step
from bootstrap.operations.stores import log_index, masters, metrics, registry, zookeeper
from bootstrap.operations.stores.repair import AGAIN, WHOLE_SECONDS, Repair, Survey, Way
from bootstrap.phases.execute import Outcome
from bootstrap.topology import release_record, stores
from bootstrap.topology.plan import Phase, Plan, in_turn

_CHOOSE: Mapping[str, Callable[[Repair, Survey], Way | None]] = {
    stores.ZOOKEEPER: zookeeper.choose,
    stores.MASTER: masters.choose,
    stores.INDEX: log_index.choose,
    stores.PROMETHEUS: metrics.choose,
    stores.REGISTRY: registry.choose,
}


@dataclass(frozen=True)
class Turn:
    """A way, and a line for each damaged file. Only `run` changes anything."""

    way: Way
    damage: list[str]
    run: Callable[[], Outcome]


def turns(plan: Plan, store: str, report: Report) -> Iterator[Turn]:
    """Yield the next way each time the caller has run the last one."""
    if not stores.nodes(plan.cluster, store):
        raise UsageError(f"{plan.env} has no node with the role {stores.role(store)}", next_step="bootstrap nodes")
    if release_record.read(plan.env) is None:
        raise UsageError(f"{plan.env} is not set up", next_step="bootstrap cluster")
    taken: list[str] = []
    while True:
        with closing(Repair(plan, report, store, taken)) as context:
            found = context.survey() if taken else context.survey(WHOLE_SECONDS)
            way = _CHOOSE[store](context, found)
        if not way:
            found.require_all()
            return
        damage = [f"{node}: {path} {why}" for node, copy in found.copies.items() for path, why in copy.damage.items()]
        if way.action in taken:
            raise NotReadyError(
                f"the store of {store} is not intact after its repair",
                lines=damage,
                cause="a disk may be failing",
                next_step=f"check `dmesg` there, and replace a faulty disk; then {AGAIN}",
            )
        check = Step("survey", partial(_require_same, way), "the files are still as they were read").on(context.nodes)
        context = Repair(plan, report, store, taken)
        # Also during an upgrade: `bootstrap cluster` cannot complete it before this repair.
        run = partial(run_operation, context, in_turn(check, way.phases), report, guard=partial(_guard_change, context))
        yield Turn(way, damage, run)
        taken.append(way.action)


def _require_same(way: Way, context: Repair, _phase: Phase) -> None:
    """Choose again under the lock, because the operator may have taken hours to answer."""
    if _CHOOSE[context.store](context, context.survey()) != way:
        raise RefusedError("the store has changed since it was read; nothing more was done", next_step=AGAIN)
