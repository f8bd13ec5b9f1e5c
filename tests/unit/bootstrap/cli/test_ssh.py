"""Check that `bootstrap ssh` runs the given command, and suggests sudo if the user is not root."""

import os
import sys
from pathlib import Path

import pytest

from bootstrap import cli
from bootstrap.salt import whose_machines
from bootstrap.ssh import config as ssh_config
from bootstrap.topology.model import Machine


@pytest.mark.parametrize(
    ("node", "words", "terminal", "warns"),
    [
        ("agent-1", ["journalctl", "-e"], True, True),
        ("agent-1", ["journalctl -e | tail"], True, True),
        ("agent-1", ["journalctl", "-e"], False, False),
        ("agent-1", ["sudo", "journalctl"], True, False),
        ("agent-1", [], True, False),
        ("admin-1", ["journalctl", "-e"], True, False),
    ],
)
def test_only_a_person_without_root_is_reminded(node, words, terminal, warns, tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    ssh_config.path_of("local").parent.mkdir(parents=True)
    users = {"admin-1": "root", "agent-1": "ops"}
    machines = [Machine(name, "127.0.0.1", 22, user, ()) for name, user in users.items()]
    ssh_config.write("local", machines, Path("key"), Path("known"))
    started = []
    monkeypatch.setattr(whose_machines, "refuse", lambda _cluster: None)
    monkeypatch.setattr(os, "execvp", lambda _program, arguments: sys.exit(started.append(arguments)))
    monkeypatch.setattr(sys.stderr, "isatty", lambda: terminal)
    with pytest.raises(SystemExit):
        cli.main(["ssh", node, "--", *words])
    assert started[0][3:] == [node, "--", *words]
    assert ("you log in as ops" in capsys.readouterr().err) == warns
