"""A whole restore takes only bare machines, and those of its own earlier attempt."""

from pathlib import Path
from types import SimpleNamespace

import pytest
from stand_ins.folder_nodes import FolderNodes

from bootstrap.base import paths
from bootstrap.base.errors import RefusedError
from bootstrap.drivers import Created
from bootstrap.operations.restore import bare
from bootstrap.operations.restore.plans import RestorePhase
from bootstrap.phases import Context
from bootstrap.state import node_records, shared_files, unfinished_restore
from bootstrap.topology import config, plan
from bootstrap.topology.model import CA_FILE

FIRST, SECOND = "20260101-000000", "20260102-000000"


class Machines:
    def __init__(self, folder, monkeypatch):
        monkeypatch.setenv("UTOPIA_STATE_DIR", str(folder / "state"))
        self.nodes, self.plan = FolderNodes(folder / "nodes"), plan.make(config.load("local"))
        monkeypatch.setattr(Context, "hosts", self.nodes)
        monkeypatch.setattr(Context, "driver", SimpleNamespace(create=lambda _progress: Created((), {})))

    def set_up(self, node):
        shared_files.put(Path("/"), self.nodes.moved(node, CA_FILE), b"ca")

    def restore(self, backup):
        names = tuple(node.name for node in self.plan.cluster.nodes)
        bare.run(Context(self.plan, print), RestorePhase("bare", "restore.steps", (), names, backup=backup))
        return unfinished_restore.read("local")


@pytest.fixture
def machines(tmp_path, monkeypatch):
    return Machines(tmp_path, monkeypatch)


def test_one_machine_that_was_set_up_stops_everything(machines):
    machines.set_up("agent-2")
    with pytest.raises(RefusedError) as refused:
        machines.restore(FIRST)
    assert refused.value.lines == ("set up before: agent-2",)
    assert unfinished_restore.read("local") is None
    assert not list(machines.nodes.folder.rglob("restored"))


def test_an_attempt_continues_with_what_is_done_but_only_with_its_backup(machines):
    machines.restore(FIRST)
    machines.set_up("admin-1")
    unfinished_restore.note("local", "load-zookeeper")
    assert machines.restore(FIRST).done == ("load-zookeeper",)
    with pytest.raises(RefusedError, match=f"have a part of backup {FIRST}"):
        machines.restore(SECOND)


def test_the_machines_of_a_complete_restore_are_in_use(machines):
    machines.restore(FIRST)
    machines.set_up("admin-1")
    unfinished_restore.forget("local")
    with pytest.raises(RefusedError, match="still has machines"):
        machines.restore(FIRST)


def test_machines_that_are_bare_again_get_every_part_again(machines):
    machines.restore(FIRST)
    unfinished_restore.note("local", "load-zookeeper")
    again = machines.restore(SECOND)
    assert (again.backup, again.done) == (SECOND, ())


def test_only_the_host_keys_of_the_lost_machines_are_forgotten(machines):
    old, new = "admin-1,10.0.0.1 ssh-ed25519 old\n", "agent-1,10.0.1.2 ssh-ed25519 new\n"
    shared_files.put(paths.state_dir("local"), "ssh/known_hosts", (old + new).encode())
    node_records.update("local", node_records.NODES, {"admin-1": {"host_keys": ["ssh-ed25519 old"]}})
    machines.restore(FIRST)
    assert (paths.state_dir("local") / "ssh/known_hosts").read_text() == new
    assert [path.read_text() for path in paths.state_dir("local").glob("set-aside/*/ssh/known_hosts")] == [old + new]
