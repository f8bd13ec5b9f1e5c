"""`bootstrap rotate` without machines: its list, its plan, and wrong arguments."""

from __future__ import annotations

import json
import time
from argparse import Namespace
from pathlib import Path

import pytest
from samples.more_topologies import with_backup

from bootstrap import cli
from bootstrap.base.errors import ExitStatus
from bootstrap.base.report import Report
from bootstrap.cli import rotate
from bootstrap.phases.execute import Outcome
from bootstrap.state.certificates import CA_DAYS, Authority
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config, plan


@pytest.fixture(autouse=True)
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return tmp_path


def test_the_list_has_ages_and_no_values(capsys: pytest.CaptureFixture[str]) -> None:
    Secrets("local").create(["router-api"])
    Authority("local").issue("n", ["n"], [])
    assert cli.main(["rotate", "--list", "--json", "--env", "local"]) == ExitStatus.OK
    out = capsys.readouterr().out
    items = {item["name"]: item for item in json.loads(out)["items"]}
    assert items["router-api"]["since"] == pytest.approx(time.time(), abs=600)
    assert items["ca"]["expires"] == pytest.approx(time.time() + CA_DAYS * 86400, abs=600)
    assert items["salt-api"]["since"] is None
    assert Secrets("local").value("router-api") not in out


@pytest.mark.parametrize("words", [["--list"], ["all", "--plan"]])
def test_looking_creates_nothing(state: Path, capsys: pytest.CaptureFixture[str], words: list[str]) -> None:
    assert cli.main(["rotate", *words, "--env", "local"]) == ExitStatus.OK
    assert "ssh-key" in capsys.readouterr().out
    assert [path for path in state.rglob("*") if path.is_file()] == []


@pytest.mark.parametrize("words", [[], ["ca", "--list"], ["nothing"], ["ssh-key", "--until", "offer"]])
def test_wrong_arguments(words: list[str]) -> None:
    assert cli.main(["rotate", *words, "--env", "local"]) == ExitStatus.USAGE


def test_with_a_destination_the_advice_is_a_backup(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    made, args = plan.make(config.load(with_backup(tmp_path))), Namespace(what=["passwords"], until="")
    rotate._show(made, args, ("router-api",), Outcome(made.env, 1, (), ()), Report())
    assert "Run `bootstrap backup` now" in capsys.readouterr().out
