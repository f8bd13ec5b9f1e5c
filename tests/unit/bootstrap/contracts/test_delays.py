"""Test the reports about a check that takes long."""

import queue
import subprocess

import pytest

from bootstrap.contracts import delays
from bootstrap.contracts.under_way import answered
from bootstrap.contracts.verdict import Check


def test_a_slow_check_names_the_node_that_delays_it(monkeypatch):
    monkeypatch.setattr(delays, "_SLOW_SECONDS", 0)
    monkeypatch.setattr(delays, "_LOOK_SECONDS", 0.01)
    said, watched = queue.SimpleQueue(), delays.Delays()
    with (
        watched.reporting(said.put),
        watched.awaiting("agent-2"),
        watched.checking(Check("base", "admin-1", "It runs")),
    ):
        assert said.get() == "waiting for answers of agent-2; the current check is admin-1: It runs (base)"
        for _ in range(2):
            watched.failing("Unexpected exit code 1 for CommandResult(command=b'set -e; true')")
    assert said.get() == "waiting for admin-1: It runs (base): Unexpected exit code 1"
    assert said.get() == "running the checks"
    assert said.empty()


def test_a_timeout_shows_no_script():
    with pytest.raises(pytest.fail.Exception, match=r"^the node did not answer: timeout after 60 s$"):
        answered(subprocess.TimeoutExpired(["ssh", "set -e; true"], 60))
