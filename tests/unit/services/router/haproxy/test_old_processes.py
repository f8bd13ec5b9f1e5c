"""Replaced processes are counted, and many of them are a problem."""

from services.router.haproxy.old_processes import MANY, OldProcesses


def listing(old):
    rows = "".join(f"{200 + number}  worker  {number + 1}  0d00h01m00s  2.6.12\n" for number in range(old))
    head = "#<PID> <type> <reloads> <uptime> <version>\n7  master  3 [failed: 0]  0d00h02m00s  2.6.12\n"
    return f"{head}# workers\n100  worker  0  0d00h00m01s  2.6.12\n# old workers\n{rows}# programs\n"


def test_many_are_a_problem_also_during_a_reload():
    old = OldProcesses("")
    old.note(listing(MANY))
    assert (old.count, old.problems()) == (MANY, [])
    old.note(listing(MANY + 1))
    old.note("")
    assert old.problems()[0].startswith(f"{MANY + 1} replaced processes")
