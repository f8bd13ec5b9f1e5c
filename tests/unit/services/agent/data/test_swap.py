"""A swap and its undoing lose no folder, wherever they are interrupted."""

import io
from pathlib import Path

import pytest

from services.agent.data import copies, folders, swap
from services.agent.data import stream as data_stream
from services.agent.data.folders import Folder

COPY, TIME = "c" * 32, "20261226-084015"
BEFORE, FAILED = f"before-{TIME}", f"failed-{TIME}"


def quiet():
    return None


def busy():
    raise OSError("in use")


def filled(path, text):
    path.mkdir(parents=True)
    (path / "file").write_text(text)
    return path


def prepared(tmp_path, old):
    """Return a folder, and the inode of a copy that waits beside it."""
    folder = Folder(tmp_path / "data", "shop/db")
    if old:
        filled(folder.path, old)
    stream = io.BytesIO(b"".join(data_stream.pack(filled(tmp_path / "source", "restored"))))
    return folder, copies.receive(folder, COPY, stream, replaces=True)


def contents(folder):
    found = (each for each in folders.existing(folder.root) if each.path.exists())
    return {each.label: (each.path / "file").read_text() for each in found}


def interrupt(monkeypatch, after):
    """Let the rename after this many fail."""
    real, done = Path.rename, []

    def rename(path, target):
        done.append(path)
        if len(done) == after + 1:
            raise OSError("power is gone")
        return real(path, target)

    monkeypatch.setattr(Path, "rename", rename)


@pytest.mark.parametrize("old", ["old", ""])
def test_both_directions_keep_what_they_replace_and_can_be_repeated(tmp_path, old):
    folder, inode = prepared(tmp_path, old)
    for check in (quiet, busy):
        assert swap.swap(folder, COPY, inode, TIME, check) == {"kept": old and BEFORE}
        assert contents(folder) == {"": "restored", **({BEFORE: old} if old else {})}
    for check in (quiet, busy):
        assert swap.undo(folder, inode, TIME, check) == {"kept": FAILED}
        assert contents(folder) == {FAILED: "restored", **({"": old} if old else {})}


@pytest.mark.parametrize("renames", range(4))
def test_an_interruption_at_each_rename_can_be_undone(tmp_path, monkeypatch, renames):
    folder, inode = prepared(tmp_path, "old")
    interrupt(monkeypatch, renames)

    def both():
        swap.swap(folder, COPY, inode, TIME, quiet)
        swap.undo(folder, inode, TIME, quiet)

    with pytest.raises(OSError, match="power"):
        both()
    swap.undo(folder, inode, TIME, quiet)
    assert contents(folder) == {"": "old", **({FAILED: "restored"} if renames > 1 else {})}


def test_an_interrupted_swap_can_be_finished(tmp_path, monkeypatch):
    folder, inode = prepared(tmp_path, "old")
    interrupt(monkeypatch, 1)
    with pytest.raises(OSError, match="power"):
        swap.swap(folder, COPY, inode, TIME, quiet)
    swap.swap(folder, COPY, inode, TIME, quiet)
    assert contents(folder) == {"": "restored", BEFORE: "old"}


def test_nothing_changes_beside_a_container_or_without_the_copy(tmp_path):
    folder, inode = prepared(tmp_path, "old")
    with pytest.raises(OSError, match="in use"):
        swap.swap(folder, COPY, inode, TIME, busy)
    with pytest.raises(OSError, match="copy is gone"):
        swap.swap(folder, "d" * 32, inode, TIME, quiet)
    assert contents(folder) == {"": "old"}


@pytest.mark.parametrize("label", ["", "x", "before-1", f"{BEFORE}/..", f"{BEFORE}\n", f"{BEFORE}@{BEFORE}"])
def test_other_labels_are_no_folders(tmp_path, label):
    assert folders.named(tmp_path, f"shop/db@{label}") is None
