"""Drains as operations use them: who owns one, what blocks it, and what a refusal leaves behind."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace

import pytest
from stand_ins.draining_scheduler import Scheduler

from bootstrap.base.errors import NotReadyError, RefusedError
from bootstrap.phases import Context
from bootstrap.phases.live import drain, scheduler, waiting
from bootstrap.phases.live.resume import resume
from bootstrap.phases.live.scheduler import Task
from bootstrap.topology import config, plan
from bootstrap.topology.plan import Phase

PLAN = plan.make(config.load("local"))
CONTEXT = Context(PLAN, lambda *_, **__: None)
PHASE = Phase("drain", "node.steps", (), ())
DATABASE, WEB = Task("/shop/db", "blocked", "data", "its data is here"), Task("/shop/web", "moving")


@pytest.fixture
def api(monkeypatch: pytest.MonkeyPatch) -> Scheduler:
    made = Scheduler()
    for module in (drain, scheduler):
        monkeypatch.setattr(module, "Scheduler", lambda _: made)
    monkeypatch.setattr(waiting, "POLL_SECONDS", 0)
    monkeypatch.setattr(drain, "BLOCKED_SECONDS", 0)
    return made


def test_only_agents_are_drained_and_a_second_drain_changes_nothing(api: Scheduler) -> None:
    assert drain.drain(CONTEXT, PHASE, ["edge-1", "agent-1"]) == {"agent-1": 1}
    assert drain.drain(CONTEXT, PHASE, ["agent-1"]) == {"agent-1": 0}
    assert resume(CONTEXT, PHASE, ["agent-1", "agent-2"]) == {"agent-1": 1}
    assert not api.kept


def test_an_operators_drain_outlives_an_operation(api: Scheduler) -> None:
    drain.drain(CONTEXT, PHASE, ["agent-1"])
    drain.drain(CONTEXT, PHASE, ["agent-1"], by="ann")
    drain.drain(CONTEXT, PHASE, ["agent-1"])
    assert resume(CONTEXT, PHASE, ["agent-1"]) == {}
    assert api.kept["agent-1"].by == "ann"
    assert resume(CONTEXT, PHASE, ["agent-1"], also_operators=True) == {"agent-1": 1}


def test_data_stops_an_operation_before_any_change(api: Scheduler) -> None:
    api.tasks += [DATABASE, WEB]
    with pytest.raises(RefusedError) as caught:
        drain.drain(CONTEXT, PHASE, ["agent-1"], ["shop/web"])
    assert caught.value.lines == ("agent-1: /shop/db: its data is here",)
    assert caught.value.next_step.endswith("until it has ended; or add --accept-downtime shop/db")
    assert not api.begun


@pytest.mark.parametrize("healthy", [0, 1])
def test_a_member_of_a_pair_stops_only_if_the_other_one_can_take_over(
    api: Scheduler, healthy: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(drain, "PARTNER_SECONDS", 0)
    member = {"labels": {"utopia-database-standby": "web"}, "constraints": [], "tasksHealthy": healthy}
    api.apps += [{"id": "/shop/db", **member}, {"id": "/shop/db-twin", **member}]
    api.tasks.append(DATABASE)
    with nullcontext() if healthy else pytest.raises(RefusedError):
        drain.drain(CONTEXT, PHASE, ["agent-1"])
    assert [each.stop for each in api.kept.values()] == [("/shop/db",)] * healthy


@pytest.mark.parametrize(("by", "stays"), [("ann", True), (drain.TEMPORARY, False)])
def test_a_blocked_drain_stays_only_for_an_operator(api: Scheduler, by: str, stays: bool) -> None:
    api.tasks, api.foreseen = [Task("/shop/web", "blocked", "no room")], []
    with pytest.raises(RefusedError):
        drain.drain(CONTEXT, PHASE, ["agent-1"], by=by)
    assert bool(api.kept) == stays


@pytest.mark.parametrize("accepted", [["shop/db", "shop/web"], ["/shop/db"], ["mesos-agent"]])
def test_accepted_applications_stop_only_if_they_cannot_move(api: Scheduler, accepted: list[str]) -> None:
    api.tasks, api.foreseen = [DATABASE], [DATABASE, WEB]
    drain.drain(CONTEXT, PHASE, ["agent-1"], accepted)
    assert api.kept["agent-1"].stop == ("/shop/db",)


def test_the_time_limit_names_the_cause(api: Scheduler, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drain, "SECONDS", 0)
    api.tasks.append(replace(WEB, message="its replacement is not healthy"))
    with pytest.raises(NotReadyError) as caught:
        drain.drain(CONTEXT, PHASE, ["agent-1"])
    assert caught.value.lines == ("agent-1: /shop/web: its replacement is not healthy",)


def test_the_original_marathon_needs_accepted_downtime() -> None:
    roles = {**PLAN.cluster.roles, "marathon": replace(PLAN.cluster.roles["marathon"], provider="marathon")}
    context = Context(replace(PLAN, cluster=replace(PLAN.cluster, roles=roles)), print)
    with pytest.raises(RefusedError, match="cannot be started elsewhere first"):
        drain.drain(context, PHASE, ["agent-1"])
    assert drain.drain(context, PHASE, ["agent-1"], ["mesos-agent"]) == {}


def test_the_drain_of_an_interrupted_run_does_not_block_the_next_one(api):
    api.foreseen = [Task("/shop/web", "blocked", "no room")]
    with pytest.raises(RefusedError):
        drain.refuse_blocked(CONTEXT, ["agent-1", "agent-2"], ())
    api.begin("agent-1", drain.TEMPORARY, ())
    drain.refuse_blocked(CONTEXT, ["agent-1", "agent-2"], ())
    api.foreseen = [DATABASE]
    with pytest.raises(RefusedError):
        drain.refuse_blocked(CONTEXT, ["agent-1", "agent-2"], ())
