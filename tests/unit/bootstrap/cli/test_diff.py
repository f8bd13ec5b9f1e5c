"""`bootstrap diff`: its exit status, and an environment that does not exist yet."""

from __future__ import annotations

import json

import pytest

from bootstrap import cli
from bootstrap.cli import diff
from bootstrap.operations.diff.changes import Drift


@pytest.mark.parametrize(
    ("states", "status"),
    [("same", 0), ("same differs", 22), ("new", 22), ("same dead", 7), ("dead differs", 22), ("unchecked dead", 11)],
)
def test_exit_status(states, status):
    assert diff.status_of({state: Drift(state) for state in states.split()}) == status


def test_before_the_first_run_all_nodes_are_new_and_no_secret_is_created(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    assert cli.main(["diff", "--node", "agent-[1:2]", "--json"]) == 22
    (group,) = json.loads(capsys.readouterr().out)["groups"]
    assert (group["nodes"], group["state"]) == (["agent-1", "agent-2"], "new")
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == []


def test_an_unknown_node_is_a_usage_error(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    assert cli.main(["diff", "--node", "agnet-1"]) == 2
    assert "did you mean 'agent-1'" in capsys.readouterr().err


def test_no_run_is_advised_while_a_node_is_not_compared(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    drifts = {"admin-1": Drift("differs"), "agent-1": Drift("unchecked", detail="Rendering failed")}
    monkeypatch.setattr("bootstrap.operations.diff.survey.run", lambda *_: drifts)
    assert cli.main(["diff"]) == 22
    assert capsys.readouterr().out.splitlines()[-1].startswith("next: correct ")


@pytest.mark.parametrize(("words", "checks_all"), [([], False), (["--all"], True), (["--node", "*"], True)])
def test_untouched_nodes_are_named_with_the_command_for_them(tmp_path, monkeypatch, capsys, words, checks_all):
    def run(context, _nodes):
        assert context.options.checks_all == checks_all
        return {"admin-1": Drift("untouched", detail="no state here reads a.b"), "agent-1": Drift("differs")}

    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    monkeypatch.setattr("bootstrap.operations.diff.survey.run", run)
    assert cli.main(["diff", "--env", "small", *words]) == 22
    lines = capsys.readouterr().out.splitlines()
    assert lines[:2] == ["admin-1", "  untouched and not compared: no state here reads a.b"]
    assert lines[-2] == "to compare all nodes: bootstrap diff --env small --all"
