"""Test the end of the output of `bootstrap cluster`."""

from __future__ import annotations

import re

import pytest

from bootstrap.base import paths
from bootstrap.base.errors import SaltError
from bootstrap.base.report import Report
from bootstrap.cli import cluster
from bootstrap.phases import PhaseResult
from bootstrap.phases.execute import Outcome, PhaseOutcome
from bootstrap.topology import config, plan

PHASES = (
    PhaseOutcome("preflight", 1, PhaseResult(warnings=("the host has few inotify instances",))),
    PhaseOutcome("base", 3, PhaseResult({"agent-1": 3}, notes=("a note for the journal",))),
    PhaseOutcome("verify", 9, PhaseResult(notes=("320 checks passed",))),
)


@pytest.fixture(autouse=True)
def without_logins(tmp_path, monkeypatch):
    """The hints name the environment if this user has several logins."""
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))


def ending(capsys: pytest.CaptureFixture[str], outcome: Outcome, env: str = "local") -> tuple[list[str], str]:
    cluster.show(plan.make(config.load(env)), outcome, Report())
    out, err = capsys.readouterr()
    return out.splitlines(), err


def test_it_ends_with_what_to_open_next_as_in_the_readme(capsys: pytest.CaptureFixture[str]) -> None:
    lines, _ = ending(capsys, Outcome("local", 515.7, PHASES, ()))
    assert lines[:2] == [
        "preflight: the host has few inotify instances",
        "local: done, 320 checks passed, 3 changes in 8:35",
    ]
    assert lines[2].startswith("log: ") and lines[2].endswith("/local/run.log")
    shown = [f"    {re.sub(r'(?<=password in ).*', '...', line)}" for line in lines[4:]]
    assert "\n".join(shown) in (paths.CHECKOUT / "README.md").read_text()


def test_the_commands_name_another_environment(capsys: pytest.CaptureFixture[str]) -> None:
    lines, _ = ending(capsys, Outcome("small", 1, PHASES, ()), "small")
    assert any("status --env small " in line for line in lines)


def test_a_run_of_some_phases_promises_nothing(capsys: pytest.CaptureFixture[str]) -> None:
    lines, _ = ending(capsys, Outcome("local", 4, PHASES[1:2], ("verify",)))
    assert lines[0] == "local: done, 3 changes in 0:04" and len(lines) == 2


def test_a_failed_run_ends_with_its_log(capsys: pytest.CaptureFixture[str]) -> None:
    failed = PhaseOutcome("salt", 2, error=SaltError("no return from agent-1"))
    lines, err = ending(capsys, Outcome("local", 4, (failed,), ("verify",)))
    assert err.startswith("error: no return from agent-1")
    assert lines[0] == "local: failed, 0 changes in 0:04" and lines[1].startswith("log: ")


def test_a_run_for_one_change_names_what_it_has_not_checked(capsys: pytest.CaptureFixture[str]) -> None:
    outcome = Outcome("small", 4, PHASES[1:], (), untouched=("agent-1", "control-1"))
    lines, _ = ending(capsys, outcome, "small")
    assert lines[0].startswith("small: done for this change, ")
    assert "agent-1, control-1" in lines[1] and lines[1].endswith("bootstrap cluster --all")
    assert outcome.as_json()["untouched"] == ["agent-1", "control-1"]
