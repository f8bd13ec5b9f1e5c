"""Replaced processes are counted, many of them are a problem, and the oldest end at the limit of memory."""

import pytest

from services.router.haproxy.old_processes import MANY, MOST, OldProcesses, beyond


def listing(old):
    """Return an answer to `show proc`. No real process has such ids."""
    rows = "".join(f"{2**22 + number}  worker  {number + 1}  0d00h01m00s  2.6.12\n" for number in range(old))
    head = "#<PID> <type> <reloads> <uptime> <version>\n7  master  3 [failed: 0]  0d00h02m00s  2.6.12\n"
    return f"{head}# workers\n100  worker  0  0d00h00m01s  2.6.12\n# old workers\n{rows}# programs\n"


def test_many_are_a_problem_also_during_a_reload():
    old = OldProcesses("")
    old.note(listing(MANY))
    assert (old.count, old.problems()) == (MANY, [])
    old.note(listing(MANY + 1))
    old.note("")
    assert old.problems()[0].startswith(f"{MANY + 1} replaced processes")


@pytest.mark.parametrize(("limit", "ended"), [(60, []), (59, [3]), (50, [3]), (49, [3, 9]), (1, [3, 9])])
def test_the_oldest_end_until_the_others_fit_but_never_the_newest(limit, ended):
    assert beyond({5: 30, 9: 20, 3: 10}, limit) == ended


def test_their_number_has_a_limit_too():
    assert beyond(dict.fromkeys(range(MOST + 2), 1), 1000) == [MOST + 1, MOST]
