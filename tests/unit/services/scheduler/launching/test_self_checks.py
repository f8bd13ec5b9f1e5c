"""Which agents get no new instances."""

import asyncio
import random
from unittest import mock

import pytest
from unit.services.scheduler.drains.drains_lab import HOST, database
from unit.services.scheduler.simulated_cluster import app

from services.scheduler.launching.self_checks import Proofs
from services.scheduler.mesos.agents import Agent

PULL, NAME = {"pull": "no pull"}, {"name": "no name"}


@pytest.mark.parametrize(
    ("results", "barred"),
    [
        ({"a": PULL, "b": PULL, "c": {}}, {"a": "no pull", "b": "no pull"}),
        ({"a": PULL, "b": PULL, "older": None}, {}),
        ({"a": PULL | NAME, "b": PULL}, {"a": "no name"}),
        ({"a": PULL, "b": NAME}, {}),
        ({"a": PULL, "drained": {}}, {}),
        ({"a": {}, "older": None}, {}),
    ],
)
def test_only_a_fault_of_its_own_bars_an_agent(results, barred):
    proofs = Proofs({"drained"}, lambda: None)
    proofs.take(results)
    assert proofs.barred == barred


def test_silence_ends_no_bar_and_data_keeps_its_host():
    proofs = Proofs((), lambda: None)
    for result in (PULL, None):
        proofs.take({HOST: result, "b": {}})
        assert (proofs.bars(app("/web"), HOST), proofs.bars(database(), HOST)) == (True, False)


def test_an_agent_always_remains_and_each_change_is_announced():
    rng, announced = random.Random(1), [set()]
    proofs = Proofs((), lambda: announced.append(set(proofs.barred)))
    for _ in range(500):
        hosts = rng.sample("abcd", rng.randint(1, 4))
        results = {host: rng.choice([None, {}, PULL, NAME, PULL | NAME]) for host in hosts}
        proofs.take(results)
        assert announced[-1] == set(proofs.barred) < set(hosts)
        assert all(results[host] != {} for host in proofs.barred)


def test_rounds_are_rare_only_until_a_second_agent_is_known():
    rounds = [[Agent.parse({"hostname": host}) for host in hosts] for hosts in ("", "a", "ab", "a")]
    agents = mock.Mock(all=mock.AsyncMock(side_effect=[*rounds, EOFError]))
    with mock.patch.object(asyncio, "sleep") as sleep, pytest.raises(EOFError):
        asyncio.run(Proofs((), lambda: None).run(agents, 1))
    assert [call.args[0] for call in sleep.call_args_list] == [3, 15, 3, 3]
