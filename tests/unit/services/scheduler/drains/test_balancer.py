"""A host joins a simulated cluster. Each story ends with an application that moves, after the others were judged."""

import pytest
from unit.services.scheduler.drains.drains_lab import HOST, WEB, agent, hosts, join, run
from unit.services.scheduler.simulated_cluster import app

from services.scheduler.drains import balancer
from services.scheduler.mesos import agents
from utopia_lib.model.definition import labels
from utopia_lib.service.constraints import Constraint

SPREAD = {"labels": {labels.SPREAD: labels.ON}, "instances": 4, "over": (1.0, 0.25), "mem": 32}
STAYING = {
    "/team/plain": {"labels": {}},
    "/team/no-extra": {"over": (0.5, 0.0)},
    "/team/pinned": {"constraints": (Constraint("hostname", "IS", HOST),)},
    "/team/large": {"mem": 1024},
}


@pytest.fixture(autouse=True)
def _hurried(monkeypatch):
    for name in ("STEADY_SECONDS", "IDLE_SECONDS", "BUSY_SECONDS"):
        monkeypatch.setattr(balancer, name, 0.05)
    monkeypatch.setattr(agents, "FRESH_SECONDS", 0)


def test_only_what_can_gain_moves():
    async def play(cluster):
        for name, fields in {**STAYING, WEB: {}}.items():
            await cluster.deploy(app(name, **SPREAD | {"cpus": 0.1} | fields))
        join(cluster, agent(1, mem=512))
        await cluster.until(lambda: hosts(cluster) == [HOST, HOST, "host-1", "host-1"], "an even spread", 30)
        assert cluster.mesos.launched.total() == 4 * (len(STAYING) + 1) + 2

    run(play)


def test_a_host_on_which_nothing_starts_costs_no_instance():
    async def play(cluster):
        await cluster.deploy(app(**SPREAD))
        before, usual = set(cluster.core.registry.of(WEB)), cluster.mesos.behaviour
        cluster.mesos.behaviour = lambda mesos, task: (
            usual(mesos, task) if task.agent.hostname == HOST else mesos.end_task(task.id)
        )
        join(cluster, agent(1))
        await cluster.until(lambda: cluster.core.failures.of(WEB), "a failed start", 30)
        await cluster.until(lambda: not cluster.core.balancer.moving() and cluster.is_as_wanted(), "the end", 30)
        assert set(cluster.core.registry.of(WEB)) == before

    run(play)
