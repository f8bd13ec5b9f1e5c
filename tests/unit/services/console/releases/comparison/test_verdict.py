"""Seeded simulations of canaries. `pytest -m nightly -s` with this file prints the results of the long ones."""

from __future__ import annotations

import json
import math
import random
from collections import Counter
from dataclasses import dataclass, replace
from statistics import median

import pytest

from services.common.canary_counts import Counts, Side, bucket
from services.console.releases.comparison import evidence
from services.console.releases.comparison.verdict import SAME, TOO_FEW, WORSE, judge


@dataclass(frozen=True)
class Release:
    endpoints: tuple[float, ...] = (20,)  # median milliseconds; each is requested equally often
    spread: float = 0.5
    failures: float = 0
    slower: float = 1
    cold: float = 0  # so many times slower at first; it halves every 7 s
    first_failures: int = 0
    hangs: float = 0

    def answer(self, chance, requests, second, trouble):
        """Return one second of requests. In 1 of 50, the instance pauses. 1 request in 50 has Pareto's tail."""
        factor = self.slower * (1 + self.cold * 0.5 ** (second / 7)) * (4 if trouble else 1)
        pause = 500 if chance.random() < 0.02 else 0
        failing = 0.4 if trouble else self.failures
        failed, times = 0, Counter()
        for number in range(requests):
            draw = chance.random()
            if draw < failing or (second == 0 and number < self.first_failures):
                failed += 1
            elif draw >= failing + self.hangs:
                time = chance.choice(self.endpoints) * math.exp(chance.gauss(0, self.spread)) * factor
                times[bucket(1000 * (pause + time * (5 * chance.paretovariate(1.2) if draw > 0.98 else 1)))] += 1
        return Side(requests, failed, times)


def pair(seed):
    """Return an application, and the same one just started on a host that is up to 20 % faster or slower."""
    chance = random.Random(seed)
    old = Release(
        endpoints=chance.choice([(5,), (40,), (8, 8, 60), (4, 4, 4, 30, 30, 400)]),
        spread=chance.uniform(0.1, 0.9),
        failures=chance.choice([0, 0, 0.001, 0.005, 0.01]),
    )
    cold = {"cold": chance.choice([0, 2, 10]), "first_failures": chance.choice([0, 0, 0, 3])}
    return old, replace(old, slower=chance.uniform(0.8, 1.2), **cold)


def simulate(seed, old, new, seconds, *, rate=50, outage=(), known=None):
    """Yield the evidence of each second, with a share of 10 %. `outage`: when the database of both has trouble."""
    chance, counted, known = random.Random(seed), Counts(), known or {}
    start = int(known.get("asked_at", -1)) + 1
    for second in range(start, start + seconds):
        share = sum(chance.random() < 0.1 for _ in range(rate))
        sides = ((old, rate - share), (new, share))
        counted += Counts(*(side.answer(chance, requests, second, second in outage) for side, requests in sides))
        known = evidence.add(known, {"edge": replace(counted, process=start)}, second)
        yield known
        if known["worse"]:
            return


def decided(steps, after=0):
    """Return the second and the verdict at which a console would act."""
    for second, known in enumerate(steps, 1):
        if (known["worse"] or second >= after) and judge(known).result != TOO_FEW:
            break
    return second, judge(known)


def runs(few):
    return pytest.mark.parametrize(
        "count", [few, pytest.param(200, marks=[pytest.mark.nightly, pytest.mark.timeout(900)])]
    )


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


@pytest.mark.parametrize(
    ("new", "result"),
    [
        (Release(hangs=1), WORSE),
        (Release(hangs=0.3), WORSE),
        (Release(endpoints=(20, 20, 20, 900)), WORSE),
        (Release(failures=1), WORSE),
        (Release(slower=0.3), SAME),
    ],
)
def test_other_releases(new, result):
    assert decided(simulate(1, Release(), new, 300))[1].result == result


def test_a_release_that_ends_failures_passes():
    assert decided(simulate(1, Release(failures=0.5), Release(), 60))[1].result == SAME


def test_a_release_that_repairs_a_broken_one_passes():
    assert decided(simulate(1, Release(failures=1), Release(), 60))[1].result == SAME


def test_too_few_requests_are_no_pass_but_can_show_failures():
    assert judge({}).result == TOO_FEW
    _, found = decided(simulate(1, Release(), Release(), 300, rate=1))
    assert (found.result, found.reason[:17]) == (TOO_FEW, "too few requests:")
    assert decided(simulate(1, Release(), Release(failures=1), 300, rate=1))[1].result == WORSE


def test_a_fault_that_begins_late_is_found_and_the_verdict_stays():
    old = Release(failures=0.005)
    *_, known = simulate(1, old, old, 300)
    *_, late = simulate(2, old, Release(failures=0.2), 30, known=known)
    assert (judge(known).result, judge(late).result) == (SAME, WORSE)
    assert list(simulate(3, old, old, 30, known=late)) == [late]


def test_another_console_continues_with_what_was_stored():
    *_, known = simulate(1, *pair(1), 40)
    stored = json.dumps(known)
    assert list(simulate(2, *pair(1), 9, known=known)) == list(simulate(2, *pair(1), 9, known=json.loads(stored)))
    assert json.dumps(known) == stored
    assert len(stored) < 5000


def test_each_request_counts_once_whatever_happens_to_an_edge():
    known, totals = {}, []
    for reading in [(5, 1), (5, 1), "away", (8, 1), (9, 2), (2, 2)]:  # the last ones: a reload, and a reboot
        counts = reading if reading == "away" else Counts(Side(), Side(reading[0]), reading[1])
        known = evidence.add(known, {"one": counts, "two": Counts(Side(), Side(100), 1)}, 0)
        totals.append(judge(known).new.requests)
    assert totals == [105, 105, 105, 108, 117, 119]


def test_a_pass_survives_the_restart_of_an_edge_but_not_a_long_silence():
    *_, known = simulate(1, Release(), Release(), 60)
    soon, late = (judge(evidence.add(known, {"edge": "away"}, now)) for now in (70, 100))
    assert (soon.result, late.result) == (SAME, TOO_FEW)
    assert soon.reason.endswith("; no counts from edge (away)")
