"""Test the comparison with seeded states."""

import json
import random

import pytest

from bootstrap.operations.updates.judgement import scores


@pytest.mark.parametrize("seed", range(20))
def test_only_what_was_never_seen_before_is_worse(seed):
    rng = random.Random(seed)
    states = [
        {
            app: {"version": "1", "checks": {key: (rng.randrange(4), "") for key in rng.sample("abcd", 3)}}
            for app in "xyz"
        }
        for _ in range(3)
    ]
    before = json.loads(json.dumps(scores.lowest(states)))
    assert [scores.worse(before, state) for state in states] == [[]] * 3
    steady = {key for key in "abcd" if all(state["x"]["checks"].get(key, [0])[0] for state in states)}
    after = {"x": {"version": "1", "checks": {}}, "y": {"version": "2", "checks": {}}}
    assert {line[:4] for line in scores.worse(before, after)} == {f"x: {key}" for key in steady}
