"""Two operators with a state folder each, and one environment."""

import shutil
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
from stand_ins.folder_nodes import FolderNodes, LocalScript

from bootstrap.base import paths
from bootstrap.base.errors import InvalidTopologyError, PreflightError, RefusedError, SaltError
from bootstrap.base.report import Report
from bootstrap.cli import state
from bootstrap.operations.rotation import key_rotation, stage
from bootstrap.phases import Context, custody, state_copy
from bootstrap.salt import files as salt_files
from bootstrap.state import shared_files, state_folder, unfinished_restore
from bootstrap.state.certificates import Authority
from bootstrap.topology import config, plan
from bootstrap.topology.model import CA_FILE

PASSWORD = "secrets/marathon-operator"


class Team:
    def __init__(self, folder, monkeypatch):
        self.folder, self.monkeypatch = folder, monkeypatch
        self.nodes = FolderNodes(folder / "nodes")
        self.messages = []
        self.turn_to("a")
        self.plan = plan.make(config.load("small"))
        monkeypatch.setattr(Context, "hosts", self.nodes)
        monkeypatch.setattr(Context, "machines", ())
        monkeypatch.setattr(custody, "Dialogue", lambda _e, _m, node, text: LocalScript(self.nodes.moved(node, text)))
        self.write({"ca/ca.crt": b"ca", PASSWORD: b"first", "ssh/known_hosts": b"admin-1,10.0.0.1 key\n"})
        self.on_admin({CA_FILE: (b"ca", 0)})

    def turn_to(self, operator):
        self.monkeypatch.setenv("UTOPIA_STATE_DIR", str(self.folder / operator))
        return paths.state_dir("small")

    def write(self, files):
        for path, content in files.items():
            shared_files.put(paths.state_dir("small"), path, content)

    def on_admin(self, files):
        for path, (content, _mode) in files.items():
            if not path.endswith("/"):
                shared_files.put(Path("/"), self.nodes.moved("admin-1", path), content)

    def copy(self):
        shutil.copytree(self.folder / "a", self.folder / "b")

    @contextmanager
    def running(self, operator):
        self.turn_to(operator)
        context = Context(self.plan, print)
        with custody.held(context, self.messages.append):
            yield context

    def run(self, operator, files=()):
        with self.running(operator) as context:
            self.write(dict(files))
            context.share_state()
        return shared_files.read("small")


@pytest.fixture
def team(tmp_path, monkeypatch):
    return Team(tmp_path, monkeypatch)


@pytest.mark.parametrize("copied_before_the_first_revision", [False, True])
def test_an_old_copy_gets_the_new_passwords(team, copied_before_the_first_revision):
    if not copied_before_the_first_revision:
        team.run("a")
    team.copy()
    wanted = team.run("a", {PASSWORD: b"second", "secrets/login-shop-ci": b"new"})
    revision = shared_files.base("small").revision
    assert team.run("b") == wanted
    assert shared_files.base("small").revision == revision, "a run without changes makes no revision"
    assert "was out of date" in team.messages[0]


def test_a_missing_secret_comes_back_and_a_deletion_in_a_run_is_shared(team):
    wanted = team.run("a", {"shared/stage": b"1"})
    team.copy()
    (team.turn_to("a") / PASSWORD).unlink()
    assert team.run("a") == wanted and PASSWORD in team.messages[0]
    with team.running("a") as context:
        (paths.state_dir("small") / "shared/stage").unlink()
        context.guard.share_changes()
    assert "shared/stage" not in team.run("b")


def test_the_topology_is_checked_against_the_true_ensemble(team):
    team.run("a")
    team.copy()
    team.run("a", {"zookeeper-members.json": b'["x", "y", "z"]'})
    with pytest.raises(InvalidTopologyError):
        team.run("b")


@pytest.mark.parametrize("fate", ["installed again", "restored"])
def test_an_admin_node_gets_the_state_back_only_from_the_newest_folder(team, fate):
    admin = team.folder / "nodes/admin-1"
    team.run("a")
    team.copy()
    shutil.copytree(admin, team.folder / "snapshot")
    wanted = team.run("a", {PASSWORD: b"second"})
    shutil.rmtree(admin)
    if fate == "restored":
        shutil.copytree(team.folder / "snapshot", admin)
    with pytest.raises(PreflightError, match="out of date"):
        team.run("b")
    assert team.run("a") == team.run("b") == wanted


def test_a_secret_that_both_have_lost_is_refused(team):
    team.run("a")
    shutil.rmtree(team.folder / "nodes/admin-1")
    (paths.state_dir("small") / PASSWORD).unlink()
    with pytest.raises(PreflightError) as refused:
        team.run("a")
    assert refused.value.lines == (f"the folder lacks {PASSWORD}",)


def test_the_folder_of_another_environment_is_refused(team):
    team.run("a")
    team.turn_to("b")
    team.write({"ca/ca.crt": b"other"})
    with pytest.raises(SaltError, match="another state folder"):
        team.run("b")


def test_without_a_revision_the_pillar_is_the_truth(team):
    """As in an environment of an older release."""
    secrets = {"marathon-operator": "first", "router-api": "only there"}
    team.on_admin(salt_files.pillar({}, {"control-1": {"secrets": secrets}, "agent-1": {"secrets": {}}}))
    team.copy()
    team.turn_to("b")
    team.write({PASSWORD: b"other"})
    team.on_admin({f"{salt_files.ACCEPTED}/agent-1": (b"key", 0)})
    with pytest.raises(PreflightError) as refused:
        team.run("b")
    assert refused.value.lines == (f"the environment uses another {PASSWORD}, salt/minions/agent-1.pub",)
    team.turn_to("a")
    team.write({"salt/minions/agent-1.pub": b"key"})
    assert team.run("a")["secrets/router-api"] == b"only there"


def test_send_replaces_a_damaged_copy_and_others_follow(team):
    team.run("a")
    team.copy()
    team.on_admin({"/var/lib/utopia/shared-state": (b"x\n{", 0)})
    with pytest.raises(PreflightError, match="damaged"):
        team.run("a")
    team.write({PASSWORD: b"chosen"})
    state._send(Context(team.plan, print))
    assert team.run("b")[PASSWORD] == b"chosen"


def test_send_refuses_an_outdated_folder_and_keeps_what_it_replaces(team):
    team.run("a")
    team.copy()
    wanted = team.run("a", {PASSWORD: b"rotated", "secrets/given-x": b"x"})
    team.turn_to("b")
    with pytest.raises(PreflightError, match="would replace newer secrets"):
        state._send(Context(team.plan, print))
    assert team.run("b") == team.run("a") == wanted
    team.write({PASSWORD: b"chosen"})
    state._send(Context(team.plan, print))
    assert [path.read_bytes() for path in paths.state_dir("small").glob("set-aside/*/secrets/*")] == [b"rotated"]


def test_a_reader_is_not_refused_because_another_run_goes_on(team):
    team.run("a")
    team.copy()
    team.run("a", {PASSWORD: b"second"})
    reader = Context(team.plan, print)
    found = state_copy.read(reader)
    team.run("a", {PASSWORD: b"third"})
    team.turn_to("b")
    state_copy.reconcile(reader, found)
    assert shared_files.read("small")[PASSWORD] == b"second"


@pytest.mark.parametrize(("replace", "wanted"), [(False, b"renewed"), (True, b"old")])
def test_a_new_folder_keeps_a_supplied_secret(team, monkeypatch, replace, wanted):
    team.run("a", {"secrets/given-x": b"old"})
    team.turn_to("b")
    team.write({"secrets/given-x": b"renewed"})

    def end(_cluster):
        raise InterruptedError  # the rest opens ports

    monkeypatch.setattr(state_folder, "claim", end)
    with pytest.raises(InterruptedError):
        state._fetch(Context(team.plan, print), Report(), replace=replace)
    assert team.run("b")["secrets/given-x"] == wanted


def test_a_rotation_that_is_killed_in_its_first_stage_keeps_a_usable_ca(team, monkeypatch):
    (paths.state_dir("small") / "ca/ca.crt").unlink()
    Authority("small").issue("admin-1", ["admin-1"], ["10.0.0.1"])
    team.on_admin({CA_FILE: (shared_files.read("small")["ca/ca.crt"], 0)})
    team.run("a")
    monkeypatch.setattr(key_rotation, "serve", lambda *_: None)  # which would share the folder
    for _ in range(2):
        with team.running("a") as context:
            stage.run(context, SimpleNamespace(name="offer", asked=("ca",), names=("ca",), nodes=()))
    files = shared_files.read("small")
    assert files["ca/next.ca.crt"] in files["ca/ca.crt"]


def test_no_operator_runs_anything_else_during_an_unfinished_restore(team):
    team.run("a")
    team.copy()
    with team.running("a") as context:
        unfinished_restore.keep("small", unfinished_restore.Record("20260101-000000", "mark"))
        context.share_state()
    for operator in "ab":
        with pytest.raises(RefusedError, match="restore of backup 20260101-000000 is not complete"):
            team.run(operator)
