"""Reports of nodes reach `pace`, and a node that cannot be measured keeps the ordinary limits."""

import sys
from contextlib import closing

import pytest
from harness.waiting import eventually

from bootstrap.base import pace, pace_watch
from bootstrap.base.pace_watch import Watch


def watch_of(command, said):
    return closing(Watch({"a": "10.0.0.1"}, lambda _node: command, lambda *words: said.append(words)))


def test_the_real_program_reports():
    with watch_of([sys.executable, *pace_watch.PROGRAM[1:]], []) as watch:
        watch.measure(["a"])
        watch.followed(60)
        assert set(watch.measured()) == {"a"}


def test_slowness_and_crashes_are_each_said_once():
    said, lines = [], r"Welcome\n8 0.2\n9 0.1250\n9 1 x.service\n9 1 x.service\n7 1.0000\n"
    with watch_of(["sh", "-c", 'read -r _; printf "$0"', lines], said) as watch:
        watch.measure(["a", "unknown"])
        eventually(lambda: pace.slowness("10.0.0.1") == 7, 60, "the last report")
        assert watch.followed(60) == ["a"]
    eventually(lambda: not watch.followed(0), 60, "the end of the watch")
    assert said == [
        ("a", "a slow machine: while it works, time limits are up to 8 times as long"),
        ("a", "x.service keeps crashing, so waits get no more time"),
    ]


@pytest.mark.parametrize(("script", "logins"), [("echo 1 1", 1), ("exit 255", 2), ("echo nan inf", 2)])
def test_other_nodes_get_a_second_login_only_after_their_start(tmp_path, script, logins):
    said = []
    with watch_of(["sh", "-c", f"read -r _; echo >>{tmp_path}/logins; {script}"], said) as watch:
        for step in (lambda: watch.measure("a"), lambda: watch.measure("a"), watch.try_again):
            step()
            assert watch.followed(60) == []
    assert (len((tmp_path / "logins").read_text()), said, pace.slowness()) == (logins, [], 1)
