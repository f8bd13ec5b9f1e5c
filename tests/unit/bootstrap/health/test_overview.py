"""Test the screen of `status`: it fits, starts with the problems, and ends with the verdict."""

from __future__ import annotations

import argparse
import random
import sys

import pytest

from bootstrap.base.report import Report
from bootstrap.cli import status as command
from bootstrap.health import STOPPED, Health, checks, status
from bootstrap.health.metrics import Metrics
from bootstrap.health.notices import Notice
from bootstrap.health.status import Status
from bootstrap.topology.release_record import Record

EVERYWHERE = ("base", "docker", "mesos-agent", "logs", "monitoring")
AGENTS = [f"agent-{number}" for number in range(1, 1001)]
METRICS = Metrics("prometheus", dict.fromkeys(["agents", "tasks", "cpus_share", "log_lines_per_second"], 1000.0))


def large(wrong=(), notices=()) -> Status:
    """Return an environment with every role and 1,000 agents. `wrong` replaces findings, or adds some."""
    found = {(role, node): Health(role, node, "ok", f"{node} is well") for role in EVERYWHERE for node in AGENTS}
    found |= {(role, "control-1"): Health(role, "control-1", "ok", "leader " * 20) for role in checks()}
    found |= {(entry.role, entry.node): entry for entry in wrong}
    return Status("prod", tuple(found.values()), 0.5, METRICS, Record(), notices=tuple(notices))


def fits(lines, columns=80, height=24) -> bool:
    return sum(max(1, -(-len(line) // columns)) for line in lines) < height


def test_a_healthy_role_is_one_row():
    lines = command.screen(large(), 80, 24)
    assert fits(lines)
    roles = list(dict.fromkeys([*EVERYWHERE, *checks()]))
    assert [line.split()[0] for line in lines[1 : len(roles) + 1]] == roles
    assert lines[2].split() == ["docker", "1000", "ok"]
    assert lines[-1] == "prod: healthy (0.5 s)"


def test_equal_problems_are_one_and_come_first():
    late = [Health("logs", node, "degraded", f"newest line {n} s old", f"see {node}") for n, node in enumerate(AGENTS)]
    off = [Health("base", node, "failed", STOPPED, "start") for node in AGENTS[700:]]
    lines = command.screen(large([*late[:700], *off]), 100, 24)
    assert lines[:3] == [
        "failed    agent-701, agent-702 and 298 more: its machine does not run",
        "degraded  logs on agent-1, agent-2 and 698 more, for example: newest line 0 s old",
        "",
    ]
    assert not any(line.startswith("logs") for line in lines)
    assert lines[-3:] == ["next: start", "next: see agent-1", "prod: 1000 problems (0.5 s)"]


@pytest.mark.parametrize("seed", range(12))
def test_any_number_of_different_problems_fits(seed):
    chance = random.Random(seed)
    columns, height = chance.choice([(80, 24), (60, 20), (200, 50)])
    words = ["lost", "bootstrap cluster", "\x1b[2J", "line\nbreak", "x" * 150]
    wrong = [
        Health(chance.choice(EVERYWHERE), node, "failed", " ".join(chance.choices(words, k=6)), f"bootstrap ssh {node}")
        for node in chance.sample(AGENTS, chance.choice([1, 4, 9, 300]))
    ]
    drains = [Notice("drain", node, "drained") for node in AGENTS[: chance.choice([0, 2, 100])]]
    lines = command.screen(large(wrong, drains), columns, height, env="some/folder/cluster.yaml")
    assert fits(lines, columns, height), "\n".join(lines)
    assert all(line.isprintable() for line in lines)
    assert lines[0].startswith("failed")
    assert lines[-1].startswith(f"prod: {len(wrong)} problem")
    assert any(line.startswith("drain") for line in lines) == bool(drains)


def test_a_drained_node_is_shown_and_is_no_problem():
    found = large(notices=[Notice("drain", "agent-7", "drained", "bootstrap node resume agent-7")])
    lines = command.screen(found, 80, 24)
    assert "drain     agent-7: drained" in lines
    assert lines[-2:] == ["next: bootstrap node resume agent-7", "prod: healthy (0.5 s)"]
    assert found.as_json()["notices"][0]["node"] == "agent-7"


@pytest.mark.parametrize(
    ("terminal", "every", "header", "named"),
    [(True, False, "NODES", 0), (False, False, "NODE", 0), (True, True, "NODE", 5), (False, True, "NODE", 5)],
)
def test_only_a_terminal_gets_the_overview(monkeypatch, capsys, terminal, every, header, named):
    monkeypatch.setattr(status, "ask", lambda cluster: large())
    monkeypatch.setattr(sys.stdout, "isatty", lambda: terminal)
    command.run(argparse.Namespace(env="small", all=every), Report())
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].split()[1] == header
    assert sum("agent-777" in line for line in lines) == named
