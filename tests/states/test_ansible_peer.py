"""Test that `make bench-ansible` can translate today's states."""

from __future__ import annotations

from collections import defaultdict
from typing import Any

import pytest
from bench.ansible_peer import ROLES, tasks

from bootstrap.topology import config, plan


def node(name: str, states: list[tasks.State]) -> tasks.Node:
    return tasks.Node(name, states, defaultdict(lambda: tasks.File("root", "root", "0644")), set())


def test_the_playbook_writes_every_file_and_starts_every_unit(rendered: dict[str, Any]) -> None:
    phases = plan.make(config.load("local")).phases
    components = {name for phase in phases if phase.role in ("base", *ROLES) for name in phase.components}
    compiled = {
        name: [state for state in rendered[f"local/{name}"]["chunks"] if state["__sls__"].split(".")[0] in components]
        for name in ("admin-1", "control-1", "agent-1", "edge-1")
    }
    for name, states in tasks.with_phase_salt(compiled).items():
        made = [task for play in tasks.plays(node(name, states)) for task in play]
        written = {task[module]["dest"] for task in made for module in task.keys() & {"copy", "get_url"}}
        started = {task["systemd_service"]["name"] for task in made if "systemd_service" in task}
        assert written > rendered[f"local/{name}"]["files"].keys() & {state["name"] for state in states}
        assert started == {state["name"] for state in states if state["fun"] == "running"}
        assert "node-proof" in started


def test_all_that_is_unknown_is_named() -> None:
    known = {"__sls__": "base.config", "__id__": "do it", "state": "cmd", "fun": "run", "name": "ledger"}
    changes = [{"fun": "script"}, {"__sls__": "ledger"}, {"state": "readiness", "fun": "wait"}, {"unless": "true"}, {}]
    with pytest.raises(tasks.UntranslatedError) as raised:
        tasks.plays(node("agent-1", [known | change for change in changes]))
    assert str(raised.value).splitlines()[1:] == [
        "base.config: do it: add cmd.script to _TASKS, or to SPARED",
        "ledger: do it: add ledger to PLAYS",
        "base.config: do it: add ledger to probes.yaml",
        "base.config: do it: translate its unless in _tasks",
    ]
