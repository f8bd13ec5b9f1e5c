"""`bootstrap node`: its plans, and what it refuses before it asks any machine."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.cli import main
from bootstrap.operations.node import removal_edit
from bootstrap.state import node_records
from bootstrap.topology import config

Node = Callable[..., dict[str, Any]]


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    (tmp_path / "site").mkdir()
    return Path(shutil.copy(config.locate("prod"), tmp_path / "site"))


@pytest.fixture
def node(file: Path, capsys: pytest.CaptureFixture[str]) -> Node:
    def run(*words: str, status: ExitStatus = ExitStatus.OK) -> dict[str, Any]:
        before = file.read_text()
        assert main(["node", *words, "--env", str(file), "--json"]) == status
        assert (file.read_text(), list(file.parent.iterdir())) == (before, [file])
        return dict(json.loads(capsys.readouterr().out))

    return run


def names(document: dict[str, Any]) -> list[str]:
    return [phase["name"] for phase in document["phases"]]


def test_removal_ends_with_a_run_on_the_other_nodes(node: Node) -> None:
    found = node("remove", "agent-[02:03]", "--plan")
    assert names(found)[:7] == ["check", "vacate", "retire", "release", "topology", "salt", "base"]
    salt, forget = found["phases"][5], found["phases"][-1]
    assert salt["needs"][-1] == "topology"
    assert {"agent-01", "agent-02", "agent-03", "agent-04"} & {*salt["nodes"]} == {"agent-01", "agent-04"}
    assert (forget["nodes"], forget["needs"]) == (["agent-02", "agent-03"], names(found)[5:-1])


def test_a_deleted_node_needs_no_edit(node: Node) -> None:
    facts = {"address": "10.20.9.9", "roles": ["ingress"], "zookeeper_id": None, "host": {}, "host_keys": []}
    node_records.update("site", node_records.NODES, {"edge-9": facts})
    assert names(node("remove", "edge-9", "--plan"))[:5] == ["check", "vacate", "retire", "release", "salt"]


def test_an_interrupted_replacement_does_not_retire_the_new_machine(node: Node) -> None:
    assert names(node("replace", "control-3", "--plan"))[3:6] == ["release", "forget", "expect"]
    node_records.update("site", node_records.REPLACING, {"control-3": {}})
    again = names(node("replace", "control-3", "--plan"))
    assert (again[:2], again[-2:]) == (["expect", "machines"], ["verify", "finish"])


@pytest.mark.parametrize(
    ("words", "status", "text"),
    [
        (["drain", "agent-1", "../x", "a-[2:1]"], ExitStatus.USAGE, "did you mean 'agent-"),
        (["drain", "edge-1"], ExitStatus.USAGE, "only agents"),
        (["drain", "agent-01", "--accept-downtime", "a b,"], ExitStatus.USAGE, "'a b', ''"),
        (["reboot", "agent-01", "--accept-data-loss", "registry"], ExitStatus.USAGE, "loses no data"),
        (["remove", "control-3"], ExitStatus.REFUSED, "two are worse than one"),
        (["remove", "admin-1"], ExitStatus.REFUSED, "no node has the role admin"),
        (["replace", "control-[1:2]"], ExitStatus.REFUSED, "one at a time"),
        (["replace", "admin-1", "edge-1"], ExitStatus.REFUSED, "needs admin-1"),
        (["remove", "agent-01", "--yes", "other"], ExitStatus.USAGE, "not the name of this environment"),
        (["replace", "agent-01"], ExitStatus.USAGE, "production: true"),
    ],
)
def test_refusals(node: Node, words: list[str], status: ExitStatus, text: str) -> None:
    assert text in json.dumps(node(*words, status=status))


def test_the_edit_keeps_the_mode_and_the_changes_of_others(file: Path) -> None:
    file.chmod(0o640)
    after, edit = removal_edit.prepare(config.load(str(file)), ["edge-1"])
    assert edit
    edit.write()
    assert (config.load(str(file)).nodes, file.stat().st_mode & 0o777) == (after.nodes, 0o640)
    with pytest.raises(UsageError, match="was changed during this run"):
        edit.write()
