"""Nodes reboot one after another, and none twice for one command."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest

from bootstrap.operations.node import reboot_roll
from bootstrap.phases import Context
from bootstrap.phases.live import members, reboot
from bootstrap.topology import config, plan
from bootstrap.topology.plan import Phase

CONTEXT = Context(plan.make(config.load("local")), lambda *_, **__: None)
PHASE = Phase("reboot", "node.steps", (), ("control-1", "control-2", "control-3"))


def test_the_same_command_continues_and_later_starts_anew(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    booted, finished = list[str](), list[str]()

    def boot(_context: Context, _phase: Phase, batch: list[str], _accepted: object) -> dict[str, int]:
        booted.extend(batch)
        if len(booted) == 2:
            raise KeyboardInterrupt
        return dict.fromkeys(batch, 1)

    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr(reboot, "reboot", boot)
    monkeypatch.setattr(reboot, "boots", lambda _, nodes: {name: str(Counter(booted)[name]) for name in nodes})
    monkeypatch.setattr(reboot, "finish", lambda _context, _phase, nodes: finished.extend(nodes))
    monkeypatch.setattr(reboot, "await_ssh", lambda *_: None)
    monkeypatch.setattr(members, "leaders", lambda _: {"control-1"})
    with pytest.raises(KeyboardInterrupt):
        reboot_roll.run(CONTEXT, PHASE)
    assert reboot_roll.run(CONTEXT, PHASE).changes == {"control-1": 1}
    assert (booted, finished) == (["control-2", "control-3", "control-1"], ["control-2", "control-3"])
    assert len(reboot_roll.run(CONTEXT, PHASE).changes) == 3
