"""The ids of a user change only while its service is stopped, and every refusal leaves the service running."""

import os
from types import SimpleNamespace

import pytest

OLD, NEW = (994, 993), (520, 520)


@pytest.fixture
def node(load, tmp_path):
    """Return a node with real folders. Owners and accounts are simulated, because only root can change them."""
    data, shared = tmp_path / "data", tmp_path / "shared"
    files = [data, shared, data / "index", shared / "snapshot", data / "of-root"]
    for path in files:
        path.mkdir()
    own = SimpleNamespace(ids=OLD, state="active", did=[], taken={}, squashed=(), fails="")
    own.owners = {path.name: OLD for path in files} | {"of-root": (0, 0)}

    def run_all(words, **_):
        own.did.append(words[1] if words[0] == "systemctl" else words[0])
        own.ids = NEW if words[0] == "groupmod" else own.ids
        return {"retcode": int(words[0] == own.fails), "stderr": "failed"}

    def lstat(entry, **_):
        uid, gid = own.owners[(tmp_path / entry).name]
        return SimpleNamespace(st_uid=uid, st_gid=gid)

    def chown(entry, *ids, **_):
        if (name := (tmp_path / entry).name) in own.squashed:
            raise PermissionError(1, "Operation not permitted")
        own.owners[name] = tuple(old if new < 0 else new for old, new in zip(own.owners[name], ids, strict=True))

    restart = load("_states/restart")
    restart.MARKERS = tmp_path / "markers"
    salt = {"units.show": lambda _unit: {"ActiveState": own.state}, "cmd.run_all": run_all}
    states = {"restart.needed": restart.needed, "restart.pending": restart.pending}
    account = load("_states/account", salt=salt, states=states)
    account.os = SimpleNamespace(fwalk=os.fwalk, lstat=lstat, chown=chown)
    account.pwd = account.grp = SimpleNamespace(getpwuid=own.taken.__getitem__, getgrgid=own.taken.__getitem__)
    account._ids, account._owner = lambda _name: own.ids, lambda path: own.owners[path.name]
    given = {"uid": 520, "gid": 520, "units": ["index"], "folders": [data], "shared": shared}
    own.apply = lambda **more: account.numbered("index", **(given | more))
    return own


def test_a_running_service_waits_for_its_turn(node):
    assert "restart" in node.apply()["changes"]
    assert (node.did, set(node.owners.values())) == ([], {OLD, (0, 0)})
    assert node.apply(in_roll=True)["changes"] == {"ids": "520:520"}
    assert (node.did, set(node.owners.values())) == (["stop", "usermod", "groupmod"], {NEW, (0, 0)})
    assert node.apply()["changes"] == {}


@pytest.mark.parametrize("ids", [(992, 992), NEW])
def test_a_new_node_takes_over_the_files_of_an_older_one(node, ids):
    node.ids, node.state = ids, "inactive"
    assert node.apply()["result"]
    assert (node.ids, set(node.owners.values())) == (NEW, {NEW, (0, 0)})


def test_a_taken_id(node):
    node.taken[520] = ["postgres"]
    found = node.apply()
    assert (found["result"], node.did) == (False, [])
    assert "the uid 520 belongs to postgres" in found["comment"]


def test_a_file_server_that_rejects_root(node):
    node.squashed = ("shared", "snapshot")
    node.apply()
    found = node.apply(in_roll=True)
    assert (found["result"], node.did, node.owners["index"]) == (False, [], OLD)
    assert "chown -R 520:520" in found["comment"]
    assert "{uid: 994, gid: 993}" in found["comment"]
    node.owners |= dict.fromkeys(node.squashed, NEW)
    assert node.apply(in_roll=True)["result"]


def test_the_service_starts_again_if_its_user_cannot_change(node):
    node.fails = "usermod"
    node.apply()
    assert node.apply(in_roll=True)["result"] is False
    assert (node.did, node.owners["index"]) == (["stop", "usermod", "start"], OLD)
