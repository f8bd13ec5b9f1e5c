"""The roll that all operations share."""

import random

import pytest

from bootstrap.base.errors import NotReadyError
from bootstrap.phases.roll import batch_size, roll


def test_every_node_has_one_turn_and_leaders_come_last():
    chance = random.Random(29)
    for _ in range(200):
        nodes = [f"node-{number}" for number in range(chance.randint(0, 40))]
        leaders = chance.sample(nodes, min(len(nodes), chance.randint(0, 2)))
        at_once, total = chance.choice(["1", "3", "10%", "50%"]), len(nodes) + chance.randint(0, 20)
        batches = []

        def step(batch, batches=batches):
            batches.append(batch)
            return dict.fromkeys(batch, 1)

        assert roll(nodes, at_once, step, leaders=leaders, of=total) == dict.fromkeys(nodes, 1)
        order = [node for batch in batches for node in batch]
        assert sorted(order) == sorted(nodes)
        assert set(order[len(order) - len(leaders) :]) == set(leaders)
        assert all(len(batch) <= batch_size(at_once, total) for batch in batches)


def test_an_error_stops_the_roll():
    visited = []

    def step(batch):
        visited.extend(batch)
        raise NotReadyError("not back")

    with pytest.raises(NotReadyError):
        roll(["a", "b"], "1", step)
    assert visited == ["a"]
