"""Which files of a state folder are shared, and how a folder follows the admin node."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bootstrap.base import paths
from bootstrap.base.errors import PreflightError, ReleaseError
from bootstrap.state import shared_files
from bootstrap.state.shared_files import Base, Snapshot, after, compare

FIRST = after(())
SECOND = after(FIRST)
SUMS = st.dictionaries(
    st.sampled_from(["secrets/a", "secrets/given-b", "ca/ca.crt", "shared/c"]), st.sampled_from("xyz")
)


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return paths.state_dir("lab")


def test_only_what_belongs_to_the_environment_is_shared(folder):
    shared = {"secrets/a", "salt/minions/n.pem", "shared/n.json", "zookeeper-ids.json", "packages/key.secret.asc"}
    own = {"ssh/id_ed25519", "journal.jsonl", "secrets/.a.draft", "packages/lock", "set-aside/1/secrets/a"}
    for path in shared | own:
        shared_files.put(folder, path, b"x")
    assert set(shared_files.read("lab")) == shared


@settings(derandomize=True)
@given(SUMS, SUMS, SUMS, st.booleans())
def test_a_folder_never_keeps_its_own_value_of_a_generated_secret(ours, seen, true, moved_on):
    now = Base(SECOND, true) if moved_on else Base(FIRST, seen)
    change = compare(ours, Base(FIRST, seen), now)
    result = {path: value for path, value in ours.items() if path not in change.remove}
    result |= {path: now.sums[path] for path in change.write}
    assert all(result[path] == value for path, value in now.sums.items() if "given" not in path)
    assert result.keys() >= now.sums.keys()
    replaced = {path for path, value in ours.items() if value not in (result.get(path), seen.get(path))}
    assert replaced == set(change.unsent), "a value that exists only here is set aside"
    assert compare(result, now, now) == shared_files.Update((), (), ())


def test_an_update_follows_deletions_and_keeps_unsent_files(folder):
    old = Snapshot(FIRST, {"secrets/a": b"1", "ca/previous.crt": b"1", "secrets/given-key": b"1"})
    shared_files.update("lab", old, seen=Base())
    (folder / "secrets/a").write_bytes(b"edited")
    (folder / "secrets/given-key").write_bytes(b"new from the vendor")
    messages = shared_files.update(
        "lab", Snapshot(SECOND, {"secrets/a": b"2", "secrets/given-key": b"1"}), seen=old.base
    )
    assert shared_files.read("lab") == {"secrets/a": b"2", "secrets/given-key": b"new from the vendor"}
    assert [path.read_bytes() for path in folder.glob("set-aside/*/*/*")] == [b"edited"]
    assert "secrets/a, ca/previous.crt" in messages[0] and "set-aside" in messages[1]
    assert {path.stat().st_mode & 0o077 for path in folder.rglob("*")} == {0}


def test_a_snapshot_survives_packing():
    made = Snapshot(SECOND, {"secrets/a": b"\0\xff\n"}, "a run", "host key\n")
    assert shared_files.unpack(made.packed().decode(), "there") == made


@pytest.mark.parametrize("path", ["../x", "secrets/../../x", "/etc/x", "ssh/config", "secrets/"])
def test_a_snapshot_writes_only_shared_files(path):
    with pytest.raises(PreflightError, match="damaged"):
        shared_files.unpack(Snapshot(FIRST, {path: b"x"}).packed().decode(), "there")


def test_a_newer_format_is_refused():
    with pytest.raises(ReleaseError):
        shared_files.unpack('1-a\n{"format": 2}', "there")
