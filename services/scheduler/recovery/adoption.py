"""Bring a restored store up to date with Mesos, before any part of the scheduler acts on it.

Everything here can be repeated, so the next leader finishes what this one began.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Collection

from services.scheduler import clock, wall_clock
from services.scheduler.definitions.run import State
from services.scheduler.deployments import stored
from services.scheduler.pace import Pace, apart
from services.scheduler.recovery import tasks
from services.scheduler.recovery.survey import Survey
from services.scheduler.runs.ledger import Ledger
from services.scheduler.storage.adoption import Adoption
from services.scheduler.storage.zookeeper import Snapshot, Store

log = logging.getLogger(__name__)

_RESULT_LOST = "The platform was restored from a backup, which does not have the result of this run"


async def adopt(store: Store, survey: Survey, *, name: str, load: str) -> Adoption:
    """Change the store, and return the record of it. `name`: of the framework. Raise the store's errors."""
    snapshot = await store.load()
    framework_id = survey.ours(name, snapshot.framework_id)
    running = tasks.latest(survey.tasks(framework_id))
    attempts = {run.attempt.task: run.attempt.agent for run in snapshot.runs if run.attempt}
    agent_of = attempts | {each.task_id: each.agent_id for each in snapshot.instances}
    # A Mesos that knows nothing of ours is new. In the old one, tasks may still run on agents that are out of reach.
    is_same_mesos = bool(running) or any(agent in survey.agents for agent in agent_of.values())
    may_return = is_same_mesos and framework_id == snapshot.framework_id
    away = {task for task, agent in agent_of.items() if may_return and agent not in survey.agents}

    instances = {each.task_id: each for each in snapshot.instances}
    found, pace = [], Pace()
    for task_id, task in running.items():
        if task_id in instances:
            found.append(tasks.current(instances[task_id], task))
        elif task_id not in attempts:
            found.append(tasks.newer(task, survey.agents[task["slave_id"]], snapshot.apps))
        await pace.turn()
    alive = running.keys() | away
    ended = [each.id for task_id, each in instances.items() if task_id not in alive]
    await store.delete_instances(ended)
    await store.set_framework_id(framework_id)  # in this order, the store never has instances without an id
    await store.save_instances(found)
    await _end_runs(store, snapshot, alive)

    used = {each.hostname for each in found}
    for drain in snapshot.drains:
        if not is_same_mesos or drain.host in used:  # it may have ended long ago
            log.warning("the drain of %s in the backup is ended", drain.host)
            await store.save_drain(drain.host, None)
    interrupted = await _end_deployments(store, snapshot)
    newer = sum(each.newer for each in found)
    log.warning("adopted %d tasks, of which the store lacked %d; %d have ended", len(found), newer, len(ended))
    return Adoption(load, clock.now(), sorted(survey.agents), sorted(away), interrupted)


async def _end_runs(store: Store, snapshot: Snapshot, alive: Collection[str]) -> None:
    """End the runs without a task. Each may have been done since the backup, so none gets another attempt."""
    ledger, now = Ledger(store, snapshot.runs, snapshot.histories), wall_clock.now()
    for run in ledger.all_active():
        attempt = run.attempt
        if attempt is not None and attempt.task in alive:
            continue
        if attempt is not None:
            attempt.state, attempt.message, attempt.ended = State.LOST, _RESULT_LOST, now
        ledger.end(run, State.LOST, _RESULT_LOST, now)
    writing = asyncio.create_task(ledger.run())
    try:
        await ledger.flush()
    finally:
        writing.cancel()
        await asyncio.gather(writing, return_exceptions=True)  # `flush` has raised its error


async def _end_deployments(store: Store, snapshot: Snapshot) -> list[str]:
    """Delete all deployments, which would replace what came after them. Return their applications."""
    affected: set[str] = set()
    for deployment_id, document in snapshot.deployments.items():
        with apart(f"stored deployment {deployment_id}"):
            affected |= stored.from_document(document)[0].affected
        log.warning("deployment %s in the backup is not resumed", deployment_id)
        await store.delete_deployment(deployment_id)
    return sorted(affected)
