"""The record of the release: what is read, guessed and refused."""

import json
import random
from contextlib import suppress

import pytest

from bootstrap import __version__
from bootstrap.base import paths
from bootstrap.base.errors import ReleaseError
from bootstrap.phases import Context, PhaseResult
from bootstrap.phases.execute import execute, select
from bootstrap.state import state_folder
from bootstrap.state.journal import Journal
from bootstrap.topology import config, plan, release_record
from bootstrap.topology.release_record import FORMATS, Record


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return paths.state_dir("small")


def ran(folder, number, phases, *, reached="salt"):
    """Leave what a run of an older tool leaves."""
    claim = {"path": "/gone/small/cluster.yaml", "driver": "docker", "network": "172.30.20.0/24"}
    (folder / "environment.json").write_text(json.dumps(claim))
    Journal(folder).write("run-start", run=f"1-{number}", phases=phases)
    Journal(folder).write("phase-start", run=f"1-{number}", phase=reached)


def test_older_releases_are_known_by_their_last_run_that_changed_nodes(folder):
    assert release_record.read("small") is None
    ran(folder, 1, ["salt", "seal"])
    ran(folder, 2, ["salt", "firewall"], reached="machines")
    assert release_record.read("small").release == "0.1.0"
    ran(folder, 3, ["salt", "firewall"])
    assert release_record.read("small").release == "0.2.0"


def test_a_run_of_this_release_is_not_taken_for_an_older_one(folder, monkeypatch):
    ran(folder, 1, ["salt", "seal"])
    made = plan.make(config.load("small"))
    monkeypatch.setattr("bootstrap.phases.salt.run", lambda _context, _phase: PhaseResult())
    execute(made, select(made, only=["salt"]), Context(made, lambda *_words, **_more: None), Journal(folder))
    assert release_record.read("small").release == "0.1.0"


def test_a_claim_alone_leaves_the_folder_to_the_older_tool(folder):
    ran(folder, 1, ["salt", "seal"])
    state_folder.claim(config.load("small"))
    assert json.loads((folder / "environment.json").read_text())["driver"] == "docker"
    assert config.load("small").upgrade_from == "0.1.0"


def test_an_environment_that_is_created_again_is_new(folder):
    ran(folder, 1, ["salt", "seal"])
    release_record.keep("small", Record(first="0.1.0"))
    state_folder.release("small")
    state_folder.claim(config.load("small"))
    cluster = config.load("small")
    assert (cluster.upgrade_from, cluster.openings) == ("", ())


@pytest.mark.parametrize(
    "record", [Record("0.100.0"), Record(formats={**FORMATS, "router": 99}), Record(formats={"unknown": 1})]
)
def test_a_newer_environment_is_refused(record):
    release_record.keep("small", record)
    with pytest.raises(ReleaseError, match="is too old"):
        config.check("small")


def test_a_damaged_record_is_an_expected_error():
    chance, whole = random.Random(1), json.loads(Record().text())
    for _ in range(300):
        text = json.dumps(whole | {chance.choice(list(whole)): chance.choice([None, 1, [], "x", {"a": "b"}, "1.2"])})
        with suppress(ReleaseError):
            assert release_record.parse(text[: chance.randrange(2 * len(text))], "here").release == __version__


def test_an_upgrade_runs_one_phase_after_another():
    release_record.keep("small", Record(previous="0.2.0"))
    phases = plan.make(config.load("small")).phases
    names = [phase.name for phase in phases]
    assert [phase.needs for phase in phases[1:]] == [(name,) for name in names[:-1]]
    assert names.index("zookeeper") < names.index("marathon") < names.index("ingress") < names.index("monitoring")
