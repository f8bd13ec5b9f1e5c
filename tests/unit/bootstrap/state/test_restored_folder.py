"""A state folder gets the files of a backup, and loses nothing."""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bootstrap.base import paths
from bootstrap.state import restored_folder, shared_files, unfinished_restore
from bootstrap.state.shared_files import Base, Snapshot

HISTORY = ("1-000000000001",)
PATHS = ("secrets/a", "secrets/given-a", "secrets/given-b", "ca/ca.crt", "packages/key.secret.asc", "shared/lineage")
FILES = st.dictionaries(st.sampled_from(PATHS), st.sampled_from([b"1", b"2", b"3"]))


@settings(max_examples=60, derandomize=True, database=None)
@given(sent=FILES, edited=FILES, saved=FILES)
def test_each_file_is_the_backups_or_an_unsent_given_one_and_the_others_are_aside(
    tmp_path_factory, sent, edited, saved
):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("UTOPIA_STATE_DIR", str(tmp_path_factory.mktemp("state")))
        ours = sent | edited
        for path, content in ours.items():
            shared_files.put(paths.state_dir("env"), path, content)
        shared_files.keep("env", Base(("7-000000000007",), shared_files.sums(sent)))
        unsent = {path: content for path, content in ours.items() if "given-" in path and content != sent.get(path)}

        aside = restored_folder.write("env", Snapshot(HISTORY, saved))
        assert shared_files.read("env") == saved | unsent
        assert shared_files.base("env") == Base(HISTORY, shared_files.sums(saved))
        for path, content in ours.items():
            assert content == (saved | unsent).get(path) or (aside / path).read_bytes() == content
        assert restored_folder.write("env", Snapshot(HISTORY, saved)) is None
        assert shared_files.read("env") == saved | unsent


def test_new_machines_get_the_secrets_but_no_records_of_the_old_ones():
    kept = {"secrets/a", "ca/ca.key", "ca/agent-1.key", "salt/minions/agent-1.pem", "shared/lineage", "rotation.json"}
    dropped = {"ca/agent-2.key", "salt/minions/agent-2.pub", "zookeeper-members.json", "shared/agents.json"}
    nodes = json.dumps({"agent-1": {}, "agent-2": {}, "ca": {}}).encode()
    saved = Snapshot(HISTORY, {**dict.fromkeys(kept | dropped, b""), "shared/nodes.json": nodes}, known_hosts="old")
    anew = restored_folder.for_new_machines(saved, ["agent-1"])
    assert (anew.files.keys(), anew.known_hosts, anew.history) == (kept, "", HISTORY)


def test_the_record_of_a_restore_is_neither_taken_from_a_backup_nor_removed(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    saved, record = Snapshot(HISTORY, {unfinished_restore.FILE: b"{}"}), unfinished_restore.Record("name", "mark")
    restored_folder.write("env", saved)
    assert unfinished_restore.read("env") is None
    unfinished_restore.keep("env", record)
    restored_folder.write("env", saved)
    assert unfinished_restore.read("env") == record
