"""A folder arrives as it was, or not at all, and its checksum shows every difference."""

import io
import json
import os
import random
import socket
import stat
import tracemalloc

import pytest
from samples.data_trees import described, grow

from services.agent.data import copies, folders, hold, tree
from services.agent.data import stream as data_stream
from services.agent.data.folders import Folder
from services.agent.executor.docker import data
from services.agent.executor.task import TaskError

COPY = "c" * 32


def stream_of(top):
    return b"".join(data_stream.pack(top))


def moved(stream, root):
    folder = Folder(root, "shop/db")
    inode = copies.receive(folder, COPY, io.BytesIO(stream))
    assert not folder.path.exists()
    checksum = copies.checksum(folder, COPY)
    for _ in range(2):  # the next leader repeats this
        copies.accept(folder, COPY, inode)
    assert folder.parts() == [folder.path]
    return folder.path, checksum


@pytest.fixture(autouse=True)
def no_sync(monkeypatch):
    """Do not wait for the disk of this machine, which all tests write to."""
    monkeypatch.setattr(copies, "SYNC", "/bin/true")


@pytest.mark.parametrize("seed", range(5))
def test_a_copy_is_the_same(tmp_path, seed):
    grow(tmp_path / "old", seed)
    new, checksum = moved(stream_of(tmp_path / "old"), tmp_path / "new")
    assert described(new) == described(tmp_path / "old")
    assert checksum == tree.checksum(tmp_path / "old") == {**checksum, "entries": 41}


def test_holes_stay_and_memory_is_constant(tmp_path):
    (old := tmp_path / "old").mkdir()
    with (old / "big").open("wb") as file:
        file.write(b"x" * (24 << 20))
        file.truncate(1 << 36)
    tracemalloc.start()
    with (tmp_path / "stream").open("wb+") as stream:
        stream.writelines(data_stream.pack(old))
        stream.seek(0)
        copies.receive(Folder(tmp_path, "shop/db"), COPY, stream)
    assert copies.checksum(Folder(tmp_path, "shop/db"), COPY) == tree.checksum(old)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 8 << 20
    assert Folder(tmp_path, "shop/db").size(60) < 32 << 20


def test_attributes_stay_and_sockets_do_not(tmp_path, monkeypatch):
    (old := tmp_path / "old").mkdir()
    os.setxattr(old, "user.note", b"\0\xff")
    monkeypatch.chdir(old)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("socket")
    new, checksum = moved(stream_of(old), tmp_path / "new")
    assert (os.getxattr(new, "user.note"), list(new.iterdir()), checksum) == (b"\0\xff", [], tree.checksum(old))


CHANGES = {
    "content": lambda top: (top / "a").write_text("two"),
    "mode": lambda top: (top / "a").chmod(0o400),
    "name": lambda top: (top / "a").rename(top / "z"),
    "attribute": lambda top: os.setxattr(top / "a", "user.x", b"1"),
    "hard link": lambda top: ((top / "b").unlink(), (top / "b").hardlink_to(top / "a")),
}


@pytest.mark.parametrize("change", CHANGES)
def test_the_checksum_shows_a_change_that_keeps_the_times(tmp_path, change):
    def checksum():
        for path in (*tmp_path.iterdir(), tmp_path):
            os.utime(path, (1, 1))
        return tree.checksum(tmp_path)

    for name in "ab":
        (tmp_path / name).write_text("one")
    before = checksum()
    CHANGES[change](tmp_path)
    assert checksum() != before


def test_an_incomplete_stream_leaves_nothing(tmp_path):
    grow(tmp_path / "old", 1)
    stream = stream_of(tmp_path / "old")
    for length in (0, len(stream) - 1, *random.Random(1).sample(range(len(stream)), 10)):
        with pytest.raises(OSError, match="incomplete"):
            moved(stream[:length], tmp_path / "new")
        assert list(folders.existing(tmp_path / "new")) == []


def test_a_folder_that_cannot_be_read_is_reported(tmp_path, monkeypatch):
    (tmp_path / "old/a/b").mkdir(parents=True)
    monkeypatch.setattr(tree, "DEEPEST", 1)
    with pytest.raises(OSError, match="the sender cannot read the folder: 'a/b' has more than 1 levels"):
        moved(stream_of(tmp_path / "old"), tmp_path / "new")


def entry(depth, name, kind=stat.S_IFREG, **more):
    owner = [os.getuid(), os.getgid()]
    facts = {"mode": kind | 0o700, "owner": owner, "modified": 0, "read": 0, "size": 0, "attributes": {}}
    return {"depth": depth, "name": name, "shared": None, **facts, **more}


@pytest.mark.parametrize(
    "lines",
    [
        lambda _: [entry(1, "../new")],
        lambda other: [entry(1, f"{other}/new")],
        lambda _: [entry(1, "..", stat.S_IFDIR)],
        lambda other: [entry(1, "link", stat.S_IFLNK, target=other), entry(2, "new")],
        lambda other: [entry(1, "link", stat.S_IFLNK, target=other), entry(1, "link", stat.S_IFDIR), entry(2, "new")],
        lambda other: [entry(1, "link", stat.S_IFLNK, target=f"{other}/file"), entry(1, "link")],
        lambda other: [{"depth": 1, "name": "link", "link": f"{other}/file"}],
        lambda _: [entry(1, "disk", stat.S_IFBLK)],
        lambda _: [entry(1, "file", attributes={"security.capability": "00"})],
        lambda _: [entry(1, "file"), {"at": 0, "bytes": 1 << 40}],
        lambda _: [[]],
    ],
)
def test_an_invalid_stream_writes_nothing(tmp_path, lines):
    (other := tmp_path / "other").mkdir()
    (other / "file").write_text("stays")
    before = described(other)
    documents = [entry(0, "", stat.S_IFDIR), *lines(str(other)), {"end": True}]
    with pytest.raises(OSError, match=r"invalid|exists"):
        moved("".join(f"{json.dumps(each)}\n" for each in documents).encode(), tmp_path / "new")
    assert (described(other), list((tmp_path / "new/shop").iterdir())) == (before, [])


def test_a_copy_never_replaces_a_folder(tmp_path):
    (tmp_path / "old").mkdir()
    folder = Folder(tmp_path, "shop/db")
    inode = copies.receive(folder, COPY, io.BytesIO(stream_of(tmp_path / "old")))
    folder.path.mkdir()
    with pytest.raises(OSError, match="has data of shop/db already"):
        copies.accept(folder, COPY, inode)


def test_no_container_starts_on_a_held_folder(tmp_path, monkeypatch):
    folder = Folder(tmp_path, "shop/db")
    folder.path.mkdir(parents=True)
    container = {"docker": {"image": "db"}, "volumes": [{"host_path": str(folder.path), "container_path": "/data"}]}
    assert [hold.take(folder, "one") for _ in range(2)] == [False, True]
    hold.end(folder, "an earlier move")
    with pytest.raises(TaskError, match="being moved"):
        data.prepare(container, None, tmp_path)
    assert list(folders.existing(tmp_path)) == [folder]
    monkeypatch.setattr(hold, "SECONDS", 0)
    data.prepare(container, None, tmp_path)
    assert not hold.take(folder, "one")
    monkeypatch.setattr(hold, "SECONDS", 300)
    assert [hold.take(folder, each) for each in ("one", "two", "two")] == [False, False, True]
