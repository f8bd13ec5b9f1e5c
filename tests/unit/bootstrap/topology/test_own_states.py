"""The company's own states: validation, plan, and what the master serves."""

from __future__ import annotations

import hashlib

import pytest
from labs.operator_folder import add, enter, init, write

from bootstrap.artifacts import mirror
from bootstrap.base import paths
from bootstrap.drivers import image
from bootstrap.phases import Context
from bootstrap.topology import config, plan
from bootstrap.topology.model import OWN_STATES


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    entered = enter(tmp_path, monkeypatch)
    assert init("stage", "--no-production") == 0
    write("states/motd/init.sls", "shared")
    write("states/motd/defaults.yaml", "text: hello\npackages: [figlet]")
    write("states/docker.sls", "has the name of a component")
    return entered


def test_states_run_in_order_on_their_nodes_before_verify():
    before = plan.make(config.load("stage"))
    add("stage", "states:\n  motd: {roles: [ingress], nodes: [agent-2], settings: {text: hi}}\n  docker:")
    made = plan.make(config.load("stage"))
    *ours, motd, docker, verify = made.phases
    assert tuple(ours) == before.phases[:-1]
    assert (motd.components, motd.nodes, motd.needs) == (("site.motd",), ("agent-2", "edge-1"), before.phases[-1].needs)
    assert (docker.needs, len(docker.nodes), verify.needs) == (("site.motd",), 5, ("site.docker",))
    assert made.node_pillar["agent-2"]["site"]["motd"] == {"text": "hi", "packages": ["figlet"]}
    assert made.node_pillar["agent-1"]["components"] == [*before.node_pillar["agent-1"]["components"], "site.docker"]
    assert set(mirror.packages(made, "bookworm")) - set(mirror.packages(before, "bookworm")) == {"figlet"}
    assert image.image_roles(made.cluster) == image.image_roles(before.cluster)


def test_the_master_serves_them_apart_from_ours():
    write("stage/states/motd/init.sls", "of stage")
    write("states/.git/config", "")
    add("stage", "states: {motd: {}}")
    sums = Context(plan.make(config.load("stage")), print).state_sums
    assert sums["site/motd/init.sls"] == hashlib.sha256(b"of stage").hexdigest()
    assert len([name for name in sums if name.startswith("site/")]) == 3
    assert not (paths.SALT / OWN_STATES).exists()


@pytest.mark.parametrize(
    ("row", "expected"),
    [
        ("mtod: {}", "did you mean motd?"),
        ("../motd: {}", "is not the name of a state"),
        ("motd: [ingress]", "must be a mapping"),
        ("motd: {role: [ingress]}", "did you mean roles?"),
        ("motd: {roles: [ingres]}", "did you mean ingress?"),
        ("motd: {nodes: ['agent-[1:3]']}", "unknown node agent-3"),
        ("motd: {roles: []}", "matches no node"),
        ("motd: {settings: {txt: a}}", "did you mean text?"),
        ("docker: {settings: {packages: vim}}", "must be a list"),
    ],
)
def test_findings_have_their_line(folder, row, expected):
    add("stage", f"states:\n  {row}")
    [finding] = config.check("stage").findings
    assert expected in str(finding)
    assert (folder / "stage/cluster.yaml").read_text().splitlines()[finding.line - 1].strip() == row


def test_files_that_cannot_be_copied_fail_validation(folder):
    add("stage", "states: {motd: {}}")
    write("states/my notes", "")
    (folder / "states/loop").symlink_to(".")
    (folder / "states/broken").symlink_to("missing")
    checked = config.check("stage")
    assert checked.cluster is None
    assert [finding.file.rpartition("/")[2] for finding in checked.findings] == ["broken", "loop", "my notes"]
