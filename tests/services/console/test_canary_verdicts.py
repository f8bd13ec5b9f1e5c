"""Seeded simulations of canaries. `pytest -m nightly -s` with this file prints the results of the long ones."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from statistics import median

import pytest
from unit.services.console.releases.comparison.simulated_canary import decided, pair, simulate

from services.console.releases.comparison.verdict import SAME, WORSE, judge

pytestmark = pytest.mark.services


def runs(few):
    return pytest.mark.parametrize("count", [few, pytest.param(200, marks=pytest.mark.nightly)])


@runs(20)
def test_one_failure_in_five_is_stopped_before_30_requests_have_failed(count):
    failed = []
    for seed in range(count):
        old, new = pair(seed)
        _, found = decided(simulate(seed, old, replace(new, failures=0.2), 120))
        assert found.result == WORSE
        assert "fails more often" in found.reason
        failed.append(found.new.failed)
    print(f"failed requests: median {median(failed)}, at most {max(failed)}")  # noqa: T201
    assert max(failed) <= 30 - 3  # one more fails in each second until the edges have the stop


@runs(4)
def test_three_times_slower_is_stopped(count):
    seconds = []
    for seed in range(count):
        old, new = pair(seed)
        second, found = decided(simulate(seed, old, replace(new, slower=3), 600), after=120)
        assert (found.result, "is slower" in found.reason) == (WORSE, True), seed
        seconds.append(second)
    print(f"seconds until the stop: median {median(seconds)}, at most {max(seconds)}")  # noqa: T201


@runs(4)
def test_at_most_2_of_200_equal_releases_are_stopped(count):
    results, seconds = Counter(), []
    for seed in range(count):
        steps = list(simulate(seed, *pair(seed), 300, outage=range(50, 60) if seed % 4 == 0 else ()))
        results[judge(steps[-1]).result] += 1
        seconds.append(decided(steps, after=120)[0])
    print(f"after 300 looks: {dict(results)}; {seconds.count(120)} were decided at 120 s")  # noqa: T201
    assert results[WORSE] <= count // 100
    assert results[SAME] >= 0.97 * count
