"""Agents that a new master expects. tests/simulation/host_scenarios.py has their times."""

import asyncio
import socket

import pytest
from stand_ins.simulated_agent import SimulatedAgent
from unit.services.scheduler.drains.drains_lab import DB, HOST, agent, database, join, run

from services.scheduler.launching import absentees
from services.scheduler.mesos import silence


@pytest.mark.parametrize("is_frozen", [True, False])
def test_a_refusal_is_an_answer_but_an_accepted_connection_is_none(monkeypatch, is_frozen):
    monkeypatch.setattr(silence, "_ANSWER_SECONDS", 0.1 if is_frozen else 60)
    with socket.socket() as host:
        host.bind(("127.0.0.1", 0))
        if is_frozen:
            host.listen()
        assert asyncio.run(silence.answers(*host.getsockname())) is not is_frozen


def test_a_new_agent_with_the_name_of_an_expected_one_takes_its_place(monkeypatch):
    monkeypatch.setattr(silence, "SILENT_SECONDS", 0)
    monkeypatch.setattr(absentees, "_ROUND_SECONDS", 0.05)

    async def play(cluster):
        await cluster.deploy(database())
        join(cluster, SimulatedAgent(HOST, id="new"))
        cluster.mesos.fail_over("a-0")
        instances = cluster.core.registry.of
        await cluster.until(lambda: [each.agent_id for each in instances(DB).values()] == ["new"], "a replacement", 30)

    run(play, [agent(0)])
