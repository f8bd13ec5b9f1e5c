"""Mesos has no names for unreachable agents, and one that may return must not be marked as gone."""

from __future__ import annotations

import random

from bootstrap.phases.live.masters import sort_out


def test_without_other_missing_agents_no_record_is_needed() -> None:
    assert sort_out({"S1", "S0"}, {}, ["a"], []) == ({"S0", "S1"}, set())


def test_the_record_tells_missing_agents_apart() -> None:
    assert sort_out({"S0", "S1", "S2"}, {"a": "S1", "b": "S2"}, ["a"], ["b"]) == ({"S0", "S1"}, set())
    assert sort_out({"S1", "S2"}, {"a": "S1"}, ["a"], ["b"]) == ({"S1"}, {"S2"})


def test_an_agent_that_may_return_is_never_gone() -> None:
    chance = random.Random(29)
    for _ in range(500):
        true = {name: f"id-{name}" for name in "abcdef"}
        leaving, missing = ["a", "b"][: chance.randint(1, 2)], chance.sample("cdef", chance.randint(0, 4))
        recorded = {name: chance.choice([true[name], f"old-{name}"]) for name in true if chance.random() < 0.7}
        lost = {true[name] for name in (*leaving, *missing)}
        gone, doubtful = sort_out(lost, recorded, leaving, missing)
        assert gone.isdisjoint(true[name] for name in missing)
        assert gone | doubtful >= {true[name] for name in leaving}
