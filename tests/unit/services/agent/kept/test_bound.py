"""The kept files stay within their bound, and no application takes the place of the others."""

import random
from dataclasses import replace

import pytest

from services.agent.kept import bound
from services.agent.kept.bound import Entry

MIB, GIB, DAY = 1 << 20, 1 << 30, 86400


def entry(app, at, size, *, ran=DAY, kinds=("uploads",)):
    return Entry(f"{app}-{at}", app, "", at - ran, at, at + bound.SECONDS, kinds, 1, size)


def add(entries, new, total):
    """Return the entries of a host whose disk has no other files."""
    room = bound.allowance(entries, new, total, total - bound.used(entries))
    entries = [*entries, replace(new, bytes=min(new.bytes, room))]
    gone = bound.surplus(entries, total // 10, new.ended)
    return [each for each in entries if each not in gone]


def test_files_stay_for_seven_days():
    old = entry("a", 0, 1)
    assert [bound.surplus([old], GIB, now) for now in (7 * DAY - 1, 7 * DAY)] == [[], [old]]


def test_the_oldest_go_first():
    entries = [entry("a", at, 10 * MIB) for at in (3, 1, 4, 2)]
    assert [each.ended for each in bound.surplus(entries, 25 * MIB, 5)] == [1, 2]


@pytest.mark.parametrize(
    ("total", "free", "held", "most"),
    [(100, 50, 0, 10), (10_000, 5000, 0, 50), (100, 6, 2, 3), (100, 1, 2, 1 / 16), (100, 0, 0, 0)],
    ids=["a tenth", "a large disk", "a filling disk", "an almost full disk", "a full disk"],
)
def test_the_bound_leaves_free_space(total, free, held, most):
    assert bound.limit(total * GIB, free * GIB, held * GIB) == most * GIB


@pytest.mark.parametrize("size", [2048, MIB // 2, 20 * MIB, 10 * GIB])
def test_a_crash_loop_pushes_out_neither_other_applications_nor_its_own_upload(size):
    entries = real = [entry("loop", 0, 2048), entry("large", 1, 40 * MIB), entry("small", 2, 2048)]
    for at in range(10, 20 + bound.MOST_OF_ONE):
        entries = add(entries, entry("loop", at, size, ran=2), GIB)
    assert entries[:3] == real
    assert entries[-1].ended == at
    assert len(entries) <= bound.MOST_OF_ONE + 2


def test_a_huge_application_gets_a_part_of_its_files():
    others = [entry(app, 0, 20 * MIB) for app in "abc"]
    *stayed, huge = add(others, entry("huge", 1, 10 * GIB), GIB)
    assert stayed == others
    assert huge.bytes > 20 * MIB


@pytest.mark.parametrize("seed", range(20))
def test_any_history_keeps_the_bound_and_each_share(seed):
    chance, entries, now, most = random.Random(seed), [], 0, GIB // 10
    for _ in range(150):
        now += chance.choice([1, 60, 3600, DAY // 2])
        size, ran = int(2 ** chance.uniform(10, 31)), chance.choice([2, DAY])
        before = [each for each in entries if each.until > now]
        entries = add(entries, new := entry(chance.choice("abcd"), now, size, ran=ran), GIB)
        assert bound.used(entries) <= most
        assert all(each.until > now for each in entries)
        assert entries[-1].id == new.id
        if bound.used([*before, new]) <= most // 2:
            assert entries == [*before, new]
        for app in set("abcd") - {new.app}:
            if bound.used(own := [each for each in before if each.app == app]) <= most // 4:
                assert set(own) <= set(entries)
