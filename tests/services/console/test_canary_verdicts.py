"""Seeded simulations of canaries. `pytest -m nightly -s` with this file prints the results of the long ones."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from statistics import median

import pytest
from unit.services.console.releases.comparison import simulated_visitors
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


def with_visitors(seed, new=None, **more):
    """Yield the evidence of 6 minutes. Shares and the numbers of heavy visitors differ by the seed."""
    old, same = pair(seed)
    share, arrivals = ((10, 4), (50, 1), (25, 2))[seed % 3]
    more |= {"share": share, "arrivals": arrivals, "heavy": (3, 8)[seed % 2], "step": 2}
    return simulated_visitors.simulate(seed, old, replace(same, **new or {}), 360, **more)


@runs(2)
def test_heavy_visitors_stop_no_equal_release(count):
    results, naive = Counter(), Counter()
    for seed in range(count):
        outage = range(50, 60) if seed % 4 == 0 else ()
        for found, grouped in ((results, True), (naive, False)):
            *_, last = with_visitors(seed, outage=outage, grouped=grouped)
            found[judge(last).result] += 1
    print(f"by visitors: {dict(results)}; as if requests were independent: {dict(naive)}")  # noqa: T201
    assert results[WORSE] <= count // 100
    assert results[SAME] >= 0.9 * count
    assert naive[WORSE] >= count // 10, "the heavy visitors are too mild to show anything"


@runs(2)
@pytest.mark.parametrize("fault", [{"failures": 0.2}, {"slower": 3}], ids=str)
def test_a_bad_release_is_stopped_among_heavy_visitors(count, fault):
    ends = [decided(with_visitors(seed, fault), after=60) for seed in range(count)]
    results = Counter(found.result for _, found in ends)
    print(f"{fault}: {dict(results)}; median {2 * median(step for step, _ in ends)} s")  # noqa: T201
    assert results[SAME] <= count // 100
    assert results[WORSE] >= int(0.9 * count)
