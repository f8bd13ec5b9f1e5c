"""The stream of a folder in use is always valid, and has nothing that differs between two readings."""

import io
import json
import os
import random
import shutil
import stat

import pytest
from samples.data_trees import described, grow

from services.agent.data import copies, live
from services.agent.data.folders import Folder

MIB = 1 << 20


def restored(stream, root):
    folder = Folder(root, "shop/db")
    copies.accept(folder, "c" * 32, copies.receive(folder, "c" * 32, io.BytesIO(stream)))
    return folder.path


def read(top, inside=(), meanwhile=lambda _: None):
    """Return the stream and its last line. `meanwhile` gets each part before the next one is read."""
    parts = []
    for part in live.pack(top, inside):
        parts.append(part)
        meanwhile(part)
    return b"".join(parts), json.loads(parts[-1])


@pytest.mark.parametrize("seed", range(3))
def test_a_restored_folder_is_the_same_and_has_the_same_checksum(tmp_path, seed, monkeypatch):
    monkeypatch.setattr(live, "NAMES_AT_ONCE", 3)
    grow(tmp_path / "old", seed)
    stream, end = read(tmp_path / "old")
    new = restored(stream, tmp_path / "new")
    assert described(new) == described(tmp_path / "old")
    assert live.summary(new) == end == {**end, "entries": 41, "changed": 0}
    assert read(tmp_path / "old")[0] == stream  # although `described` has changed the times of access


def test_the_checksum_takes_holes_for_zeros_and_shows_one_other_byte(tmp_path):
    def checksum(*pieces):
        with (tmp_path / "file").open("wb") as file:
            for at, content in pieces:
                file.seek(at)
                file.write(content)
            file.truncate(3 * MIB)
        for path in (tmp_path / "file", tmp_path):
            os.utime(path, (1, 1))
        return live.summary(tmp_path)["checksum"]

    sparse = checksum((MIB + 9000, b"a"), (MIB + 90_000, b"b"))
    assert checksum((0, bytes(3 * MIB)), (MIB + 9000, b"a"), (MIB + 90_000, b"b")) == sparse
    assert checksum((MIB + 9000, b"a"), (MIB + 90_001, b"b")) != sparse
    assert checksum((9000, b"a"), (90_000, b"b")) != sparse


def test_a_file_is_in_the_stream_in_one_piece(tmp_path):
    (tmp_path / "dump").write_bytes(content := random.Random(1).randbytes(3 * MIB))
    assert content in read(tmp_path)[0]


@pytest.mark.parametrize("size", [10, 5 * MIB])
def test_a_file_that_shrinks_or_grows_keeps_its_first_size(tmp_path, size):
    (old := tmp_path / "old").mkdir()
    (old / "a").write_bytes(b"a" * 3 * MIB)
    (old / "b").write_text("next")
    stream, end = read(old, meanwhile=lambda part: part.startswith(b"aaa") and os.truncate(old / "a", size))
    new = restored(stream, tmp_path / "new")
    assert (new / "a").read_bytes() == (b"a" * MIB + bytes(2 * MIB) if size == 10 else b"a" * 3 * MIB)
    assert ((new / "b").read_text(), end["changed"]) == ("next", 1)
    assert live.summary(new)["checksum"] == end["checksum"]


@pytest.mark.parametrize("seed", range(8))
def test_the_stream_stays_valid_whatever_happens_to_the_files(tmp_path, seed):
    grow(old := tmp_path / "old", seed)
    (outside := tmp_path / "outside").mkdir()
    (outside / "file").write_text("not of this application")
    chance = random.Random(seed)

    def disturb(_):
        paths = sorted(old.rglob("*"))
        path = chance.choice(paths) if paths else old / "new"
        if paths:
            (shutil.rmtree if stat.S_ISDIR(path.lstat().st_mode) else os.unlink)(path)
        ways = [path.mkdir, lambda: path.symlink_to(outside), lambda: path.write_text("new"), lambda: None]
        chance.choice(ways)()

    stream, end = read(old, meanwhile=disturb)
    assert b"not of this application" not in stream
    assert live.summary(restored(stream, tmp_path / "new"))["checksum"] == end["checksum"]


def test_a_subfolder_takes_the_place_of_the_folder(tmp_path):
    (old := tmp_path / "old").mkdir(mode=0o750)
    (old / "a/copy").mkdir(parents=True, mode=0o700)
    (old / "db").write_text("torn")
    (old / "a/copy/db").write_text("whole")
    stream, end = read(old, ["a", "copy"])
    new = restored(stream, tmp_path / "new")
    assert {path.name: path.read_text() for path in new.iterdir()} == {"db": "whole"}
    assert (stat.S_IMODE(new.stat().st_mode), live.summary(new)) == (0o750, end)


@pytest.mark.parametrize("name", ["link", "missing"])
def test_a_subfolder_must_be_a_real_one(tmp_path, name):
    (old := tmp_path / "old").mkdir()
    (old / "link").symlink_to(tmp_path)
    assert read(old, [name])[1]["error"].startswith(f"`backup.folder` '{name}' is no folder")


def test_a_folder_that_is_replaced_meanwhile_is_an_error(tmp_path):
    (old := tmp_path / "old").mkdir()
    (old / "a").write_text("aaa")
    _, end = read(old, meanwhile=lambda part: part == b"aaa" and (old.rename(tmp_path / "former"), old.mkdir()))
    assert end == {"error": "the folder was replaced while it was read"}
