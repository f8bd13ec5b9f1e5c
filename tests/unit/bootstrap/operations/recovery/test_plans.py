"""The phases that restore ZooKeeper alone, or start without its data."""

from __future__ import annotations

from pathlib import Path

import pytest
from labs import backup_lab

from bootstrap.operations.recovery import plans
from bootstrap.topology import config, plan
from bootstrap.topology.plan import Plan


@pytest.fixture
def made(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Plan:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    return plan.make(config.load(backup_lab.write(tmp_path, "lost", 74).spec))


def test_nothing_writes_during_the_load_and_backups_wait_until_the_end(made: Plan) -> None:
    phases = plans.restore(made, other_key=False)
    names = [phase.name for phase in phases]
    assert names == ["hold", "stop", "ensemble", "zookeeper", "load", "start", "adopt", "rejoin", "release"]
    assert [phase.needs for phase in phases] == [(), *((name,) for name in names[:-1])]
    assert {node for phase in phases if phase.name != "rejoin" for node in phase.nodes} == {"admin-1", "control-1"}


def test_an_older_key_is_added_and_then_rotated_away(made: Plan) -> None:
    names = [phase.name for phase in plans.restore(made, other_key=True)]
    assert names[6:-2] == ["adopt", "old-key", "key:offer", "key:switch", "key:reencrypt", "key:retire"]


@pytest.mark.usefixtures("made")
def test_a_new_start_needs_no_destination_and_records_the_index() -> None:
    names = [phase.name for phase in plans.anew(plan.make(config.load("local")))]
    assert names == ["zookeeper", "anew", "adopt", "index", "rejoin"]
