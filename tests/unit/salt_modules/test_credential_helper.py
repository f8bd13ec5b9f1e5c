"""The program that runs the credential helpers of registries."""

import io
import json
from pathlib import Path

import pytest
from harness import salt_module
from real_servers.company_registry import helper

program = salt_module.load("docker/files/credential_helper")


@pytest.fixture
def run(tmp_path, monkeypatch, capsys):
    def call(action, script, **changes):
        (file := tmp_path / "entries").write_text(json.dumps({"docker.io": helper(tmp_path, script) | changes}))
        monkeypatch.setenv("UTOPIA_REGISTRIES", str(file))
        monkeypatch.setattr("sys.stdin", io.StringIO(program.HUB))
        return program.main([action]), *capsys.readouterr()

    return call


def test_a_helper_gets_only_its_variables_and_leaves_no_home(run):
    script = """printf '{"Username": "%s", "secret": "%s"}' "$HOME" "$1 $(cat) $KEY$UTOPIA_REGISTRIES" """
    answer = json.loads(run("get", script)[1])
    assert answer["Secret"] == f"get {program.HUB} a=$b c"
    assert not Path(answer["Username"]).exists()
    assert run("check", script) == (0, "", "")


def test_only_operators_see_its_words_and_no_one_its_variables(run):
    script = 'echo "$KEY is wrong"; exit 3'
    reason = "the credential helper for docker.io gives no login: it exited with status 3"
    assert run("get", script) == (1, "", f"{reason}\n")
    assert run("check", script) == (1, "", f"{reason}: $KEY is wrong\n")


@pytest.mark.parametrize("answer", ["hunter2", '["hunter2"]', '{"Secret": "hunter2"}'])
def test_a_wrong_answer_is_not_shown(run, answer):
    assert run("check", f"echo '{answer}'")[2].endswith("its answer is no JSON with Username and Secret\n")


def test_a_helper_that_is_missing_or_hangs(run, monkeypatch):
    assert "cannot start docker-credential-absent" in run("get", "", helper="absent")[2]
    monkeypatch.setattr(program, "SECONDS", 0.1)
    assert "no answer within" in run("get", "sleep 60")[2]
