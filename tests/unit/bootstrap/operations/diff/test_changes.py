"""Results of states in test mode become changes and restarts."""

from __future__ import annotations

import hashlib
import re

import pytest

from bootstrap.base import paths
from bootstrap.health.diagnosis.masks import Masks
from bootstrap.operations.diff import changes, lines, on_node
from bootstrap.operations.diff.changes import Change, Drift

DIFF = "--- \n+++ \n@@ -1 +1 @@\n-old\n+new\n"
FILES = ["/etc/web.conf", "/var/lib/dpkg/info/web.list", "/var/lib/dpkg/info/utopia-mesos.list"]


def state(function, name, result=None, comment="", changed=None, **more):
    return {
        "id": name,
        "function": function,
        "name": name,
        "result": result,
        "comment": comment,
        "changes": changed,
    } | more


def read(*results):
    return changes.read([*results, state("restart.marked", "web", True, files=FILES)], {}, Masks(["hunter2"]))


@pytest.mark.parametrize(
    ("result", "restarts"),
    [
        (state("file.managed", FILES[0], changed={"diff": DIFF}, private=False), True),
        (state("file.managed", FILES[0], changed={"newfile": FILES[0]}), True),
        (state("file.managed", FILES[0], changed={"mode": "0600"}), False),
        (state("file.managed", "/etc/other", changed={"diff": DIFF}, private=False), False),
        (state("pkg.installed", "install web", changed={"web": {}}), True),
        (state("once.run", "install", mark="/var/lib/utopia/mesos-0123"), True),
        (state("restart.pending", "web", True, "pending"), True),
        (state("restart.pending", "web", True, "none"), False),
    ],
)
def test_what_leads_to_a_restart(result, restarts):
    assert any(change.kind == "restart" for change in read(result)) is restarts


def test_states_that_hold_are_no_changes():
    assert read(state("file.managed", FILES[0], True), state("readiness.wait", "web", True)) == []


def test_problems_are_reported_without_secrets_and_without_their_consequences():
    assert read(
        state("file.managed", "/etc/a", changed={"diff": DIFF}, private=True),
        state("file.managed", "/var/cache/a.tar", True, download=True),
        state("readiness.wait", "http", comment="refused", unit="web"),
        state("cmd.run", "log in", False, "hunter2 is wrong\nmore"),
        state("cmd.run", "go on", False, "One or more requisite failed: log in"),
    ) == [
        Change("file", "/etc/a", "", (lines.HIDDEN,)),
        Change("file", "/var/cache/a.tar", "is downloaded"),
        Change("unready", "web", "refused"),
        Change("failing", 'the command "log in"', "[masked] is wrong"),
    ]


def test_nodes_with_equal_differences_form_a_group():
    differs = Drift("differs", (Change("restart", "web"),))
    found = changes.groups({"a": differs, "b": Drift("same"), "c": differs})
    assert [group.nodes for group in found] == [("a", "c"), ("b",)]


@pytest.mark.parametrize(
    ("mode", "given", "private"),
    [
        (0o644, {}, False),
        (0o600, {}, True),  # it is private now, so it may have a secret
        (0o644, {"mode": "0640"}, True),
        (0o644, {"show_changes": False}, True),
        (0o644, {"contents_pillar": "key"}, True),
    ],
)
def test_which_files_are_private(tmp_path, mode, given, private):
    (tmp_path / "file").touch()
    (tmp_path / "file").chmod(mode)
    assert on_node.prepare("file", ["managed", {"name": str(tmp_path / "file")}, given], {})["private"] is private


@pytest.mark.parametrize(("content", "download"), [(b"new", False), (b"old", True)])
def test_an_artifact_is_compared_by_its_checksum_and_never_downloaded(tmp_path, content, download):
    (tmp_path / "a.tar").write_bytes(content)
    given = {"name": str(tmp_path / "a.tar"), "source": "https://admin/a.tar"}
    calls = ["managed", given, {"source_hash": hashlib.sha256(b"new").hexdigest()}]
    assert on_node.prepare("file", calls, {})["download"] is download
    assert "https://" not in str(calls)


def test_every_kind_of_state_shows_its_difference_and_not_its_id():
    tree = "".join(path.read_text() for path in paths.SALT.rglob("*.sls"))
    functions = set(re.findall(r"(?m)^  (?!restart|file.managed)(\w+\.\w+):?$", tree))
    assert "packet_filter.in_force" in functions
    for function in functions:
        (change,) = read(state(function, "thing", comment="hunter2 is off", id="inner step", mark=""))
        assert change.detail, function
        assert "hunter2" not in change.detail
        assert "inner step" not in change.name or change.detail == "would run", function
