"""Fail the health checks of running instances, with all parts of a leader on a simulated master."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

import pytest
from unit.services.scheduler.deployments.small_world import settle_fast
from unit.services.scheduler.simulated_cluster import Cluster, app, scenario

from services.scheduler import clock
from services.scheduler.definitions.app import Constraint, HealthCheck
from services.scheduler.instances.health import AGENT, REPORTS, Check, Health, over_limit
from services.scheduler.instances.instance import Condition
from services.scheduler.launching import replacer
from utopia_lib.messages.edge_report import Report
from utopia_lib.model.definition import labels

WEB = "/team/web"
CHECK = HealthCheck(protocol="MESOS_HTTP", path="/", port_index=0, max_consecutive_failures=1)
FULL = {"constraints": (Constraint("hostname", "UNIQUE"),)}  # with as many agents as instances


@pytest.fixture(autouse=True)
def fast(monkeypatch: pytest.MonkeyPatch) -> None:
    settle_fast(monkeypatch)
    monkeypatch.setattr(replacer, "_LOOK_AGAIN", 0.02)


def story(play: Callable[[Cluster, set[str]], Awaitable[None]], count: int = 3, **fields: Any) -> None:
    async def deployed(cluster: Cluster) -> None:
        async with cluster.leading():
            await cluster.deploy(app(instances=count, health_checks=(CHECK,), **fields))
            cluster.note()
            await play(cluster, running(cluster))

    scenario(deployed, agents=count)


def running(cluster: Cluster) -> set[str]:
    return {each.task_id for each in cluster.core.registry.all() if each.condition is Condition.RUNNING}


def set_health(cluster: Cluster, tasks: set[str], *, healthy: bool = False, cause: str = "") -> None:
    """Change all results in one step, as the leader's own checks would within their limit of failures."""
    for each in list(cluster.core.registry.all()):
        if each.task_id in tasks:
            after = each.health[0].after(clock.now(), alive=healthy, failures=int(not healthy), cause=cause)
            cluster.core.registry.update(each, health=(after,), healthy=healthy)


async def successors_fail(cluster: Cluster, count: int) -> None:
    more = len(cluster.mesos.launched) + count
    await cluster.until(lambda: len(cluster.mesos.launched) > more, "several successors have failed")


@pytest.mark.parametrize("count", [1, 3])
def test_all_stay_while_no_successor_is_healthy(count: int) -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        cluster.sick.add("one")
        set_health(cluster, old)
        await successors_fail(cluster, 3)
        assert old <= running(cluster)
        assert cluster.most == count + 1
        cluster.sick.clear()
        cluster.silent.add("one")
        set_health(cluster, old, healthy=True)
        await cluster.until(cluster.is_as_wanted, "the successor is gone")
        assert running(cluster) == old

    story(play, count)


def test_each_stops_when_its_successor_is_healthy() -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        totals = []
        cluster.core.registry.listen(lambda *_: totals.append(len(old & running(cluster)) + cluster.healthy(WEB)))
        set_health(cluster, old)
        await cluster.until(lambda: not old & running(cluster) and cluster.is_as_wanted(), "all are replaced")
        assert (min(totals), cluster.most, len(cluster.mesos.launched)) == (3, 4, 6)

    story(play)


def test_the_failure_is_reported_although_the_instance_stays() -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        cluster.silent.add("one")
        set_health(cluster, old, cause="GET / returned 500")
        await cluster.until(lambda: cluster.core.failures.of(WEB), "the failure that a watch rolls back for")
        assert (cluster.core.failures.of(WEB) or {})["message"] == "health check failed: GET / returned 500"
        assert old <= running(cluster)

    story(play)


def test_one_among_healthy_ones_stops_at_once() -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        cluster.silent.add("one")
        set_health(cluster, {min(old)})
        await cluster.until(lambda: min(old) not in running(cluster), "it stops")
        assert "unhealthy_instance_kill_event" in cluster.published()

    story(play)


def test_with_data_it_restarts_as_before() -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        (instance,) = cluster.core.registry.all()
        assert cluster.mesos.tasks[instance.task_id].info["health_check"]["consecutive_failures"] == 1
        instance.checks = (Check(AGENT, path=REPORTS, most_failures=1),)  # like a check of the leader
        set_health(cluster, old)
        await cluster.until(lambda: not old & running(cluster) and cluster.is_as_wanted(), "it is replaced")
        assert cluster.most == 1

    story(play, 1, labels={"UTOPIA_ALONE": "true"})


@pytest.mark.parametrize("count", [1, 3])
def test_deadlocked_ones_are_replaced_on_a_full_cluster(count: int, monkeypatch: pytest.MonkeyPatch) -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        totals = []
        cluster.core.registry.listen(lambda *_: totals.append(len(old & running(cluster)) + cluster.healthy(WEB)))
        set_health(cluster, old, cause="GET /: no answer within 5 s")
        await cluster.until(lambda: not old & running(cluster) and cluster.is_as_wanted(), "all are replaced")
        assert min(totals) == count - 1

    monkeypatch.setattr(replacer, "PATIENCE", 0.05)
    story(play, count, **FULL)


def test_a_full_cluster_loses_only_one_to_a_cause_elsewhere(monkeypatch: pytest.MonkeyPatch) -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        cluster.sick.add("one")
        set_health(cluster, old)
        await successors_fail(cluster, 3)
        assert len(old & running(cluster)) == 2

    monkeypatch.setattr(replacer, "PATIENCE", 0.0)
    story(play, **FULL)


def test_one_that_answers_gets_more_time_on_a_full_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        set_health(cluster, old, cause="GET / returned 500")
        await cluster.until(lambda: cluster.core.queue.count(WEB), "a successor waits")
        cluster.core.engine.replacer.check(WEB)
        assert running(cluster) == old
        monkeypatch.setattr(replacer, "LONG_PATIENCE", 0.0)
        await cluster.until(lambda: not old & running(cluster), "it stops")

    monkeypatch.setattr(replacer, "PATIENCE", 0.0)
    story(play, 1, **FULL)


def test_a_cancelled_release_stops_none_that_gets_requests() -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        cluster.silent |= {"one", "two"}
        two = cluster.changed(cluster.core.root.apps()[WEB], cmd="two")
        deployment = await cluster.deploy(two, wait=False)
        await cluster.until(lambda: cluster.running(WEB) == 6, "both releases run")
        set_health(cluster, old)
        await cluster.core.deployments.cancel(deployment, force=True)
        await cluster.until(lambda: len(cluster.core.registry) <= 4, "the surplus is gone")
        assert old <= running(cluster)

    story(play)


def test_a_spared_one_stays_until_the_edges_reach_the_next_release() -> None:
    async def play(cluster: Cluster, old: set[str]) -> None:
        edges = cluster.core.engine.edges
        edges.patience = 600
        edges.take(Report("edge-1"))
        cluster.silent.add("one")
        set_health(cluster, old)
        cluster.core.engine.replacer.check(WEB)
        await cluster.deploy(cluster.changed(cluster.core.root.apps()[WEB], cmd="two"), wait=False)
        await cluster.until(lambda: cluster.healthy(WEB), "the next release is healthy")
        cluster.core.engine.replacer.check(WEB)
        assert old <= running(cluster)
        edges.take(Report("edge-1", reached=frozenset(running(cluster) - old)))
        await cluster.until(lambda: not old & running(cluster), "the failing one stops")

    story(play, 1, labels={labels.AWAIT_EDGES: labels.ON})


@pytest.mark.parametrize(
    ("path", "cause", "seconds", "is_over"),
    [
        (REPORTS, "the command exited with status 1", 100, False),
        (REPORTS, "the command exited with status 1", 200, True),
        (REPORTS, "the command: no answer within 600 s", 200, False),
        ("/", "the agent stops this task itself", 9000, False),
    ],
)
def test_the_failures_of_an_agent_are_counted_by_time(
    path: str, cause: str, seconds: int, is_over: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(clock, "since", lambda _: seconds)
    check = Check(AGENT, path=path, interval=60, timeout=600, most_failures=3)
    assert over_limit([check], [Health(False, 1, last_failure="then", cause=cause)]) == (cause if is_over else None)
