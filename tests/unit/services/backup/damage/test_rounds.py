"""The schedule of reading back, hour by hour."""

import itertools
import random

import pytest

from services.backup.damage.rounds import SHARES, Round

START, HOUR = 1_800_000_000, 3600


def reads(hours, failing=()):
    state = Round()
    for hour in hours:
        if state.is_due(now := START + hour * HOUR):
            state = state.started(now)
            if hour not in failing:
                yield hour, state.share
                state = state.finished()


@pytest.mark.parametrize("seed", range(20))
def test_each_share_is_read_within_a_month_despite_missed_days(seed):
    chance, year = random.Random(seed), range(365 * 24)
    off, failing = set(), set()
    for week in year[7 * 24 :: 7 * 24]:
        chance.choice([off, failing]).update(range(week, week + chance.randrange(72)))
    found = list(reads((hour for hour in year if hour not in off), failing))
    assert len(found) <= 14 * SHARES
    for number in range(1, SHARES + 1):
        times = [0, *(hour for hour, share in found if share == f"{number}/{SHARES}"), len(year)]
        assert max(b - a for a, b in itertools.pairwise(times)) <= 30 * 24


def test_a_long_pause_costs_one_round():
    shares = [share for hour, share in reads([0, *range(9000, 9048)]) if hour]
    assert len(set(shares)) == SHARES and len(shares) <= SHARES + 2


def test_a_record_from_the_future_stops_nothing():
    assert [hour for hour, _ in reads([9000, *range(21)])] == [9000, 0, 20]
