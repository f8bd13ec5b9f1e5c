"""A jump in failed requests is more than stray errors, and more than chance."""

import random

import pytest

from services.console.explain.error_rates import SLIGHT, Requests, jumped


@pytest.mark.parametrize(
    ("before", "now", "expected"),
    [
        ((600, 0), (60, 23), True),
        ((0, 0), (5, 5), True),
        ((9000, 90), (1000, 80), True),
        ((600, 0), (0, 0), False),
        ((600, 0), (4, 4), False),
        ((600, 0), (60, 9), False),
        ((600, 0), (10_000, 100), False),
        ((600, 300), (60, 40), False),
        ((600, 600), (60, 60), False),
    ],
)
def test_jumps(before, now, expected):
    assert jumped(Requests(*before), Requests(*now), SLIGHT) is expected


def test_an_unchanged_rate_of_errors_is_no_jump():
    chance = random.Random(27)
    for _ in range(300):
        rate, total = chance.random() ** 3, chance.randint(1, 200)
        before, now = (Requests(n, sum(chance.random() < rate for _ in range(n))) for n in (10 * total, total))
        assert not jumped(before, now, SLIGHT), (before, now)
