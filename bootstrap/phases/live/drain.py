"""Drain agents: the scheduler starts their instances elsewhere, and then stops them here."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from bootstrap.base import pace
from bootstrap.base.errors import RefusedError
from bootstrap.health import marathon
from bootstrap.health.mesos import AGENT
from bootstrap.phases import Context
from bootstrap.phases.live import scheduler, waiting
from bootstrap.phases.live.scheduler import Drain, Scheduler, Task
from bootstrap.topology.plan import Phase
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels

TEMPORARY = "bootstrap, until its operation ends"  # `by` of the drains that we end ourselves; others are an operator's
SECONDS = 1800.0  # for slow starts and for runs. The same command waits again
BLOCKED_SECONDS = 10.0  # room may appear: other tasks end, and a resumed agent makes its first offer
PARTNER_SECONDS = 300.0  # for the other member of a database to catch up, as after the reboot of its host
_HANDS_OVER, _AWAITS_PARTNER = "hands over", "partner"  # our reasons for a member of a pair


def drain(
    context: Context, phase: Phase, nodes: Sequence[str], accepted: Collection[str] = (), *, by: str = TEMPORARY
) -> dict[str, int]:
    """Return the changes when no task runs on the agents among `nodes`. Raise RefusedError or NotReadyError.

    `accepted`: the values of --accept-downtime. An operator's drain keeps its owner. A temporary drain that is blocked
    does not start, or is taken back.
    """
    agents = drainable(context, nodes, accepted)
    if not agents:
        return {}
    api = Scheduler(context)
    if by == TEMPORARY:
        refuse_blocked(context, agents, accepted)
    before, changes = api.drains(), {}
    for host in agents:  # all first, so that no instance moves to one of the others
        known = before.get(host)
        owner = known.by if known and known.by != TEMPORARY else by
        changes[host] = int(known is None or known.by != owner)
        if changes[host]:
            context.progress(phase.name, "draining", node=host)
            api.begin(host, owner, known.stop if known else ())
    with _taken_back_if_refused(api, agents):
        _await(context, phase, api, agents, accepted)
    return changes


def drainable(context: Context, nodes: Collection[str], accepted: Collection[str]) -> list[str]:
    """Return the agents among `nodes` that have a scheduler. Raise RefusedError if it cannot drain."""
    agents = [node.name for node in context.cluster.with_role(AGENT) if node.name in nodes]
    if scheduler.can_drain(context.cluster):
        return agents
    if agents and context.cluster.with_role(marathon.ROLE) and AGENT not in accepted:
        raise RefusedError(
            f"the instances on {', '.join(agents)} cannot be started elsewhere first",
            cause=f"only the provider {scheduler.PROVIDER} of the role {marathon.ROLE} can drain",
            next_step=f"add --accept-downtime {AGENT}: then Marathon replaces the instances after they have stopped",
        )
    return []


def refuse_blocked(context: Context, nodes: Collection[str], accepted: Collection[str]) -> None:
    """Raise RefusedError if the drain of one of these nodes would be blocked. This changes nothing."""
    agents = drainable(context, nodes, accepted)
    if not agents:
        return
    api, since = Scheduler(context), pace.now()
    # The room of an agent that an interrupted run has drained returns in its turn. Then `_await` judges the room.
    continues = any(each.by == TEMPORARY for each in api.drains().values())
    while blocked := [
        (host, task)
        for host, task in _blocked(api, map(api.preview, agents))
        if not _may_stop(context, task, accepted) and not (continues and task.reason == "no room")
    ]:
        if _is_final(blocked, since):
            raise _refusal(blocked)
        time.sleep(waiting.POLL_SECONDS)


def _await(context: Context, phase: Phase, api: Scheduler, agents: Sequence[str], accepted: Collection[str]) -> None:
    last_move = pace.now()

    def missing() -> list[str]:
        nonlocal last_move
        found = api.drains()
        if ended := [host for host in agents if host not in found]:
            raise RefusedError(f"someone has ended the drain of {', '.join(ended)}", next_step="bootstrap status")
        drains = [found[host] for host in agents if found[host].state != "drained"]
        blocked = list(_blocked(api, drains))
        # The scheduler stops an accepted application at once, so it learns only of those that cannot move.
        stopping = [(host, task.app) for host, task in blocked if _may_stop(context, task, accepted)]
        for host in dict(stopping):
            api.begin(host, found[host].by, {*found[host].stop, *(app for at, app in stopping if at == host)})
        if stopping or not blocked or any(_is_leaving(task) for each in drains for task in each.tasks):
            last_move = pace.now()
        elif _is_final(blocked, last_move):
            raise _refusal(blocked)
        lines = [f"{each.host}: {task.app}: {task.message or task.state}" for each in drains for task in each.tasks]
        return lines or [f"{each.host} is {each.state}" for each in drains]

    waiting.until_nothing(
        missing,
        partial(context.progress, phase.name),
        seconds=SECONDS,
        what=f"the tasks did not leave {', '.join(agents)}",
        next_step=f"the drain continues: run the same command again, or end it with bootstrap node resume {agents[0]}",
    )


@contextmanager
def _taken_back_if_refused(api: Scheduler, agents: Collection[str]) -> Iterator[None]:
    try:
        yield
    except RefusedError:
        for host, found in api.drains().items():
            if host in agents and found.by == TEMPORARY:
                api.end(host)
        raise


def _may_stop(context: Context, task: Task, accepted: Collection[str]) -> bool:
    """Return whether the downtime of its application is accepted. The name of a role means that role."""
    applications = {f"/{name.removeprefix('/')}" for name in accepted if name not in context.cluster.roles}
    return AGENT in accepted or task.app in applications or task.reason == _HANDS_OVER


def _blocked(api: Scheduler, drains: Iterable[Drain]) -> Iterator[tuple[str, Task]]:
    """Yield the tasks that will not leave by themselves, each with its host."""
    found = [(each.host, task) for each in drains for task in each.tasks if task.state == "blocked"]
    apps = api.applications() if any(task.reason == "data" for _, task in found) else []
    members = {app["id"]: app for app in apps if labels.STANDBY in (app.get("labels") or {})}
    drained = api.drains() if members else {}
    for host, task in found:
        other = members.get(pair.partner(task.app)) if task.app in members and task.reason == "data" else None
        if other is None or any(each[0] == "hostname" and each[-1] in drained for each in other["constraints"]):
            yield host, task
        elif other["tasksHealthy"]:  # it is the primary, or has all rows. Patroni hands over when it is stopped
            yield host, replace(task, reason=_HANDS_OVER)
        else:
            yield host, replace(task, reason=_AWAITS_PARTNER, message=f"{other['id'][1:]} cannot take over yet")


def _is_leaving(task: Task) -> bool:
    return task.state != "blocked" and task.reason != "run"  # a run may take hours


def _is_final(blocked: Iterable[tuple[str, Task]], since: float) -> bool:
    seconds = {"no room": BLOCKED_SECONDS, _AWAITS_PARTNER: PARTNER_SECONDS}
    return any(task.reason not in seconds or pace.now() - since > seconds[task.reason] for _, task in blocked)


def _refusal(blocked: Sequence[tuple[str, Task]]) -> RefusedError:
    apps = sorted({task.app for _, task in blocked})
    remedies = {
        "data": "copy the data to another host with `utopia data move APP`, and wait until it has ended",
        "pinned": "change the application's `place`",
        "no room": "add an agent, or scale applications down",
        _AWAITS_PARTNER: "wait until `utopia database list` shows a synchronous standby",
    }
    steps = dict.fromkeys(remedies[task.reason] for _, task in blocked if task.reason in remedies)
    names = ",".join(app[1:] if app.count("/") > 1 else app for app in apps)
    return RefusedError(
        f"{', '.join(dict(blocked))} cannot be drained without downtime",
        lines=list(dict.fromkeys(f"{host}: {task.app}: {task.message or task.reason}" for host, task in blocked)),
        next_step="; ".join([*steps, f"or add --accept-downtime {names}"]),
    )
