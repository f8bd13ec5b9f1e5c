"""Plant secrets in every source of `bootstrap diagnose`, and search the archive. Nodes are shells of this machine."""

from __future__ import annotations

import base64
import json
import os
import stat
import subprocess
import tarfile
from types import SimpleNamespace

import pytest
import yaml

from bootstrap import cli
from bootstrap.base import paths
from bootstrap.base.errors import ExitStatus, UnreachableError
from bootstrap.base.process import Result
from bootstrap.health import mesos, status, zookeeper
from bootstrap.health.diagnosis import collect, nodes
from bootstrap.health.net import UnansweredError
from bootstrap.ssh.hosts import Hosts
from bootstrap.state.certificates import Authority
from bootstrap.state.journal import Journal
from bootstrap.state.secrets import Secrets
from bootstrap.topology import config

VARIABLE, OF_TASK, ARGUMENT = "blue whale/7", "only-in-mesos", "serve --with grey-heron"
HOOK, GIVEN = "https://chat.example.com/hooks/red-kite", "vendor's licence 42"
APP = {"id": "/shop", "cmd": ARGUMENT, "env": {"ANIMAL": VARIABLE, "PIN": "4711", "PEER": "control-1"}}
VARIABLES = {"variables": [{"name": "OTHER", "value": OF_TASK}]}
STATES = {
    "/v2/apps": {"apps": [{**APP, "lastTaskFailure": {"message": f"cannot open {VARIABLE}"}}]},
    "/master/state": {"frameworks": [{"executors": [{"command": {"environment": VARIABLES}}]}]},
}


@pytest.fixture
def lab(tmp_path, monkeypatch):
    """Return the command, the journal of all nodes, and the nodes that are dead."""
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    topology = yaml.safe_load(config.locate("local").read_text())
    receivers = [{"name": "chat", "webhook_configs": [{"url": HOOK}]}]
    topology["settings"]["alertmanager"] = {"config": {"route": {"receiver": "chat"}, "receivers": receivers}}
    file, log, dead = tmp_path / "lab" / "cluster.yaml", tmp_path / "log", set()
    file.parent.mkdir()
    file.write_text(yaml.safe_dump(topology) + "# the old password was green-finch\n")
    log.write_text("")
    (tmp_path / "journalctl").write_text(f"#!/bin/sh\ntac {log}\n")
    (tmp_path / "journalctl").chmod(0o755)

    def run(_hosts, node, command, **_options):
        if node in dead:
            raise UnreachableError(f"{node} does not answer over SSH")
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        done = subprocess.run(["sh", "-c", command], capture_output=True, text=True, env=environment, check=False)
        return Result(node, done.returncode, done.stdout, done.stderr)

    def read(_address, _port, path, *_login, **_options):
        if path.partition("?")[0] not in STATES:
            raise UnansweredError("refuses connections")
        return STATES[path.partition("?")[0]]

    def diagnose(*words):
        target = tmp_path / "out.tar.gz"
        assert cli.main(["diagnose", "--env", str(file), "--to", str(target), *words]) == ExitStatus.OK
        assert stat.S_IMODE(target.stat().st_mode) == 0o600
        with tarfile.open(target) as tar:
            return {member.name.removeprefix("out/"): tar.extractfile(member).read().decode() for member in tar}

    monkeypatch.setattr(Hosts, "run", run)
    monkeypatch.setattr(nodes, "_STATES", {"system.txt": "uname"})
    monkeypatch.setattr(nodes, "_DOCKER", {})
    monkeypatch.setattr(mesos, "read", read)
    monkeypatch.setattr(zookeeper, "monitor", lambda *_where, **_options: {"zk_server_state": "leader"})
    monkeypatch.setattr(status, "ask", lambda *_cluster, **_options: status.Status("lab", (), 0.1))
    monkeypatch.setattr(collect.drivers, "get", lambda _cluster: SimpleNamespace(machines=tuple))
    monkeypatch.setattr("bootstrap.operations.address.follow", lambda _cluster: None)
    monkeypatch.setattr("bootstrap.cli.shared.fresh.ensure", lambda _cluster, _report: None)
    return SimpleNamespace(diagnose=diagnose, log=log, dead=dead, env=str(file))


def plant(name: str, value: str) -> str:
    Secrets("lab")
    (paths.state_dir("lab") / "secrets" / name).write_text(value)
    return value


def test_no_planted_secret_is_in_the_archive(lab):
    password = plant("marathon-operator", "5f" * 32)
    plant("mesos-operator", "6e" * 32)
    plant("given-newrelic-license", f"{GIVEN}\n")
    key = Authority("lab").issue("node", ["node"], [])[1].decode()
    basic = base64.b64encode(f"operator:{GIVEN}".encode()).decode()
    planted = [password, GIVEN, VARIABLE, OF_TASK, ARGUMENT, HOOK, basic, key.splitlines()[1], "7d" * 32]
    lab.log.write_text("".join(f"control-1 saw {value} today\n" for value in planted) + key)
    Journal(paths.state_dir("lab")).write("phase-end", error={"lines": planted})
    (paths.state_dir("lab") / "run.log").write_text("\n".join(planted))
    files = lab.diagnose("--node", "control-1")
    assert files["nodes/control-1/logs/zookeeper.log"].count("[masked]") == len(planted) + 1
    for value in [*planted, basic[12:-4], *key.splitlines()[1:-1], '"4711"', "green-finch"]:
        assert [name for name, text in files.items() if value in text] == [], value
    documents = {name: json.loads(text) for name, text in files.items() if name.endswith(".json")}
    assert documents.keys() >= {"topology.json", "plan.json", "status.json", "journal.json", "summary.json"}
    assert list(documents["services/marathon/apps.json"]["apps"][0]["env"]) == ["ANIMAL", "PIN", "PEER"]
    assert "OTHER" in files["services/mesos-master/state.json"]
    assert {name.split("/")[1] for name in files if name.startswith("nodes/")} == {"control-1"}


def test_what_does_not_answer_is_noted(lab, capsys):
    lab.dead.add("admin-1")
    files = lab.diagnose("--node", "admin-1", "--node", "edge-1")
    missing = json.loads(files["summary.json"])["missing"]
    assert "admin-1: admin-1 does not answer over SSH" in missing
    assert any(note.startswith("the variables of applications are unknown") for note in missing)
    assert files["nodes/edge-1/system.txt"] == "Linux\n"
    assert "warning: " in capsys.readouterr().err


def test_a_long_log_keeps_its_last_whole_lines(lab, monkeypatch):
    monkeypatch.setattr(nodes, "LOGS_OF_NODE", 5000)
    lab.log.write_text("".join(f"line {number} ends here\n" for number in range(1000)))
    first, *lines = lab.diagnose("--node", "edge-1")["nodes/edge-1/logs/haproxy.log"].splitlines()
    assert first == "(older lines were cut)"
    assert 5 < len(lines) < 50
    assert lines == lab.log.read_text().splitlines()[-len(lines) :]


def test_agents_share_a_limit_and_control_nodes_keep_theirs():
    agents = [SimpleNamespace(name=f"agent-{n}", roles=("docker", "mesos-agent")) for n in range(2000)]
    shares = nodes.shares([SimpleNamespace(name="control-1", roles=("zookeeper",)), *agents])
    assert shares.pop("control-1") == nodes.LOGS_OF_NODE
    assert 0 < sum(shares.values()) <= nodes.LOGS_OF_ALL


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--node", "agnet-1"], "did you mean 'agent-1'"),
        (["--since", "soon"], "--since"),
        (["--since", "9999d"], "365d"),
        (["--to", __file__], "exists already"),
        (["--to", "/no/such/folder/out.tar.gz"], "there is no folder"),
    ],
)
def test_bad_input(lab, capsys, words, message):
    assert cli.main(["diagnose", "--env", lab.env, *words]) == ExitStatus.USAGE
    assert message in capsys.readouterr().err
