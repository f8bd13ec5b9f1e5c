"""A database in a stream opens, or the stream names it as torn. Other files raise no alarm."""

import io
import json
import os
import sqlite3
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from harness.waiting import eventually

from services.agent.data import copies, database_files, live
from services.agent.data.folders import Folder

MODES = ["delete", "truncate", "persist", "wal"]
ROWS = 3000


@pytest.fixture
def top(tmp_path):
    (tmp_path / "data").mkdir()
    return tmp_path / "data"


@pytest.fixture
def large(monkeypatch):
    monkeypatch.setattr(database_files, "MOST_COPIED", 0)


def read(top, meanwhile=lambda: None, after=b'"at"'):
    """Return the restored folder and the last line. `meanwhile` runs once, after the first part with this text."""
    parts, before = [], len(os.listdir("/proc/self/fd"))  # noqa: PTH208
    for part in live.pack(top):
        if after in part and not any(after in each for each in parts):
            meanwhile()
        parts.append(part)
    assert len(os.listdir("/proc/self/fd")) <= before + 3  # noqa: PTH208 - the writer has that many
    folder = Folder(top.with_name(f"restored-{time.monotonic_ns()}"), "shop/db")
    copies.accept(folder, "c" * 32, copies.receive(folder, "c" * 32, io.BytesIO(b"".join(parts))))
    return folder.path, json.loads(parts[-1])


def database(path, mode):
    made = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
    made.executescript(f"PRAGMA journal_mode={mode}; PRAGMA synchronous=off; PRAGMA cache_size=10")
    made.execute("CREATE TABLE rows (turn, filler)")
    made.execute(f"WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT {ROWS}) {FILL}")
    return closing(made)


FILL = "INSERT INTO rows SELECT 0, randomblob(900) FROM n"
WRITE = "UPDATE rows SET turn = turn + 2, filler = randomblob(900)"


def turn(path):
    """Return the number that each row has."""
    with closing(sqlite3.connect(path)) as opened:
        assert opened.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
        [(found, count)] = opened.execute("SELECT turn, count(*) FROM rows GROUP BY turn")
    assert count == ROWS
    return found


def append(path):
    with path.open("ab") as file:
        file.write(b"more")


@pytest.mark.parametrize("name", ["app.db", "without-suffix"])
@pytest.mark.parametrize("mode", MODES)
def test_a_small_database_is_saved_as_it_was_at_one_moment(top, mode, name):
    with database(top / name, mode) as writer:
        new, end = read(top, lambda: writer.executescript(f"{WRITE}; PRAGMA wal_checkpoint(truncate)"))
    assert live.summary(new)["checksum"] == end["checksum"]
    assert (end["torn"], turn(new / name)) == ([], 0)


@pytest.mark.usefixtures("large")
@pytest.mark.parametrize("mode", MODES)
def test_a_large_database_that_changes_is_torn(top, mode):
    with database(top / "app", mode) as writer:
        assert read(top)[1]["torn"] == []
        _, end = read(top, lambda: writer.executescript(f"{WRITE}; PRAGMA wal_checkpoint"))
    assert end["torn"][0] == "'app'"


@pytest.mark.usefixtures("large")
def test_a_wal_may_grow_but_not_start_anew(top):
    with database(top / "app.db", "wal") as writer:
        writer.execute("PRAGMA wal_autocheckpoint=0")
        new, end = read(top, lambda: writer.execute(WRITE))
        assert (end["torn"], turn(new / "app.db")) == ([], 0)
        _, end = read(top, lambda: writer.executescript(f"PRAGMA wal_checkpoint; {WRITE}"), b"app.db-wal")
    assert end["torn"] == ["'app.db-wal'"]


def test_a_journal_that_appears_after_the_listing_is_saved(top):
    (top / "a").write_text("first")
    with database(top / "app.db", "delete") as writer:
        new, end = read(top, lambda: writer.executescript(f"BEGIN; {WRITE}"))
    assert live.summary(new)["checksum"] == end["checksum"]
    assert (end["torn"], turn(new / "app.db")) == ([], 0)


@pytest.mark.parametrize("mode", MODES)
def test_each_backup_of_a_busy_database_opens(top, mode, monkeypatch):
    monkeypatch.setattr(database_files, "COPY_SECONDS", 60)

    def write():
        # A copy needs a rest of the writer, and a slow machine needs a long one.
        while not over.wait(0.001 * 1.5 ** len(writes)):
            writer.execute(WRITE)
            writes.append(True)

    over, turns, writes = threading.Event(), set(), []

    def has_enough():
        new, end = read(top)
        writes.clear()
        assert end["torn"] == []
        turns.add(turn(new / "app.db"))
        return len(turns) >= 8

    with database(top / "app.db", mode) as writer, ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write)
        try:
            while not (has_enough() or writing.done()):
                pass
        finally:
            over.set()
        writing.result()


def test_a_database_that_never_rests_is_torn(top, monkeypatch):
    (top / "app.bolt").write_text("rows")
    real = database_files._copy
    monkeypatch.setattr(database_files, "COPY_SECONDS", 0.05)
    monkeypatch.setattr(database_files, "_copy", lambda file: append(top / "app.bolt") or real(file))
    assert read(top, lambda: append(top / "app.bolt"))[1]["torn"] == ["'app.bolt'"]


@pytest.mark.usefixtures("large")
@pytest.mark.parametrize(
    "name", ["app.log", "000003.log", "appendonly.aof", "temp-7.rdb", "cache.db", "cache/a.db", "a" * 252]
)
def test_other_files_may_grow(top, name):
    (top / name).parent.mkdir(exist_ok=True)
    (top / name).write_text("line")
    _, end = read(top, lambda: append(top / name))
    assert (end["changed"], end["torn"]) == (1, [])


@pytest.mark.usefixtures("large")
@pytest.mark.parametrize("name", ["db.json", "a" * 252 + ".db"])
def test_a_database_may_be_replaced_by_a_rename(top, tmp_path, name):
    (top / name).write_text("old")
    (tmp_path / "new").write_text("newer")
    new, end = read(top, lambda: (tmp_path / "new").rename(top / name))
    assert (end["torn"], (new / name).read_text()) == ([], "old")


@pytest.mark.parametrize("change", [append, os.unlink])
@pytest.mark.parametrize(
    ("mark", "name", "is_torn"),
    [
        ("PG_VERSION", "pg_wal/000000010000000000000001", True),
        ("PG_VERSION", "log/postgresql.log", False),
        ("PG_VERSION", "pg_stat_tmp/global.stat", False),
        ("ibdata1", "ib_logfile0", True),
        ("ibdata1", "host.err", False),
        ("WiredTiger", "collection-0.wt", True),
        ("CURRENT", "MANIFEST-000002", True),
        ("CURRENT", "LOG", False),
        ("appendonly.aof.manifest", "appendonly.aof.1.base.rdb", True),
        ("appendonly.aof.manifest", "appendonly.aof.1.incr.aof", False),
        ("README", "pg_wal/000000010000000000000001", False),
    ],
)
def test_the_files_of_a_server_must_fit_together(top, mark, name, is_torn, change):
    def later():
        began = time.time_ns()
        eventually(lambda: top.touch() or top.stat().st_ctime_ns > began, 10, "the clock of files stands still")
        change(top / "main" / name)

    for each in ("A", mark, name):
        (top / "main" / each).parent.mkdir(parents=True, exist_ok=True)
        (top / "main" / each).write_text("content")
    assert read(top)[1]["torn"] == []
    is_listed = "/" not in name or change is append
    torn = read(top, later, b'"at"' if is_listed else b'"name": "%b"' % name.rpartition("/")[2].encode())[1]["torn"]
    assert torn == [f"'main/{name}'"] * is_torn
