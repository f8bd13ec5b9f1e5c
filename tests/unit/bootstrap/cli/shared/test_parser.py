"""Mistyped commands and options: one short error with a suggestion."""

from __future__ import annotations

import json

import pytest

from bootstrap import cli
from bootstrap.cli.shared.parser import parse


@pytest.mark.parametrize(
    ("line", "what", "next_step"),
    [
        ("clsuter", "there is no command `bootstrap clsuter`", "did you mean `bootstrap cluster`?"),
        ("env lits", "there is no command `bootstrap env lits`", "did you mean `bootstrap env list`?"),
        ("cluster --evn local", "`bootstrap cluster` has no option --evn", "did you mean `--env`?"),
        ("cluster --evn=local", "`bootstrap cluster` has no option --evn", "did you mean `--env`?"),
        ("cluster --form salt", "`bootstrap cluster` has no option --form", "did you mean `--from`?"),
        ("cluster --only", "argument --only: expected one argument", "bootstrap cluster --help"),
        ("nodes agent-1", "`bootstrap nodes` takes no `agent-1`", "bootstrap nodes --help"),
        ("", "the following arguments are required: COMMAND", "bootstrap --help"),
    ],
)
def test_a_mistake_gets_a_suggestion(line: str, what: str, next_step: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(line.split()) == 2
    out, err = capsys.readouterr()
    assert out == ""
    assert err == f"error: {what}\n  next:  {next_step}\n"


def test_colours_hide_no_option(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setenv("PYTHON_COLORS", "1")
    assert cli.main(["cluster", "--evn", "local"]) == 2
    assert "did you mean `--env`?" in capsys.readouterr().err


def test_nothing_is_suggested_for_what_is_like_nothing(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["xyzzy"]) == 2
    assert "next:  choose from: artifacts, backup, cluster" in capsys.readouterr().err


def test_a_program_gets_the_mistake_as_json(capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["cluster", "--evn", "local", "--json"]) == 2
    assert json.loads(capsys.readouterr().out)["status"] == 2


@pytest.mark.parametrize("line", ["--env prod agent-1 --", "agent-1 --env prod --", "--env prod -- agent-1"])
def test_ssh_takes_its_options_before_or_after_the_node(line: str) -> None:
    args = parse(*cli.parsers(), f"ssh {line} ls -l --env".split())
    assert (args.env, args.node, args.remote) == ("prod", "agent-1", ["ls", "-l", "--env"])
