"""Read the files of databases as they were at one moment, or notice that they are *torn*.

A database in one file is first copied to memory, with its journal, until a copy meets no write. That takes far less
time than the stream. The folder of a server cannot be copied so, and is only watched.
"""

from __future__ import annotations

import os
import re
import stat
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, replace

from services.agent.data.tree import Entry

MOST_COPIED = 128 << 20  # bytes of one database
COPY_SECONDS, _PAUSE_SECONDS = 10.0, 0.005
_SQLITE = b"SQLite format 3\0"
_SINGLE = re.compile(r".+\.(sqlite3?|db3?|s3db|duckdb|mdb|bolt|boltdb|realm|fdb)|(.*[-_.])?db\.json", re.IGNORECASE)
_LOGS = ("-wal", ".wal")  # any beginning of these is valid, until they start anew with another head
_JOURNALS = ("-journal", *_LOGS)
_HEAD = 32  # bytes, with SQLite's counter of changes, or the salt of its WAL
_CACHE = re.compile(r"(.*[-_.])?caches?([-_.].*)?", re.IGNORECASE)
# The file that marks the folder of a server -> the files in it that must fit together.
_SERVERS = {
    "PG_VERSION": r"(?!.*(pgsql_tmp|pg_internal|archive_status))(base|global|pg_(wal|xlog|xact|clog|multixact))/.*",
    "ibdata1": r".*\.(ibd|MY[DI]|MA[DI])|ibdata\d+|ib_logfile\d+|undo_?\d+|#innodb_redo/.*",
    "WiredTiger": r".*\.wt|WiredTiger\.turtle",
    "CURRENT": r"MANIFEST-\d+|\d+\.(ldb|sst)",  # LevelDB and RocksDB
    "appendonly.aof.manifest": r".*\.(manifest|rdb)",
}

Opener = Callable[[tuple[str, ...], ExitStack], Entry | None]


@dataclass(frozen=True)
class Server:
    """The folder of a server, at this `depth`. `since`: the start of its reading, in ns."""

    depth: int
    files: str
    since: int

    def has(self, path: tuple[str, ...]) -> bool:
        """Return whether this is one of the files that must fit together."""
        return re.fullmatch(self.files, "/".join(path[self.depth :])) is not None

    def is_torn(self, entry: Entry, now: os.stat_result) -> bool:
        """Return whether a file that was just read may not fit the earlier ones."""
        has_changed = now.st_ctime_ns != entry.status.st_ctime_ns or self.since <= now.st_ctime_ns <= time.time_ns()
        return has_changed and self.has(entry.path)


def server(path: tuple[str, ...], folder: int) -> Server | None:
    """Return the server that has its files in this folder, if there is one."""
    marks = (name for name in _SERVERS if os.access(name, os.F_OK, dir_fd=folder, follow_symlinks=False))
    mark = next(marks, "")
    return Server(len(path), _SERVERS[mark], time.time_ns()) if mark and not _is_cache(path) else None


@dataclass(frozen=True)
class Held:
    """An open file of a database. `copy`: its content, if that is whole. `stack` closes both."""

    entry: Entry
    handle: int
    head: bytes
    stack: ExitStack
    copy: int | None = None

    def is_torn(self) -> bool:
        """Return whether what was read of it until now may be from several moments."""
        if self.copy is not None:
            return False
        before, now = self.entry.status, os.fstat(self.handle)
        if self.entry.path[-1].endswith(_LOGS):
            return now.st_size < before.st_size or os.pread(self.handle, len(self.head), 0) != self.head
        is_same = (now.st_size, now.st_mtime_ns) == (before.st_size, before.st_mtime_ns)
        return not is_same or os.pread(self.handle, _HEAD, 0) != self.head


def is_single(entry: Entry) -> bool:
    """Return whether this is a database in one file, by its name or its head."""
    if entry.handle is None or not stat.S_ISREG(entry.status.st_mode):
        return False
    is_known = _SINGLE.fullmatch(entry.path[-1]) or os.pread(entry.handle, len(_SQLITE), 0) == _SQLITE
    return bool(is_known) and not _is_cache(entry.path)


def hold(path: tuple[str, ...], opened: Opener) -> dict[str, Held | None]:
    """Return the database and its journals by name, with None for a missing one. The caller closes them."""
    end = time.monotonic() + COPY_SECONDS
    while True:
        with ExitStack() as attempt:
            files = _files(path, opened, attempt)
            present = {name: each for name, each in files.items() if each}
            if sum(each.entry.status.st_size for each in present.values()) <= MOST_COPIED and time.monotonic() < end:
                files |= {name: replace(each, copy=_copy(each)) for name, each in present.items()}
                if any(each.is_torn() for each in present.values()):
                    time.sleep(_PAUSE_SECONDS)
                    continue
            attempt.pop_all()
            return files


def _files(path: tuple[str, ...], opened: Opener, attempt: ExitStack) -> dict[str, Held | None]:
    """Open the database first: a journal that vanishes before its turn has then changed it, or is not needed."""
    files: dict[str, Held | None] = {}
    for name in (path[-1] + suffix for suffix in ("", *_JOURNALS)):
        stack = attempt.enter_context(ExitStack())
        entry = opened((*path[:-1], name), stack)
        if entry is None:
            files[name] = None
        elif entry.handle is not None and stat.S_ISREG(entry.status.st_mode):
            files[name] = Held(entry, entry.handle, os.pread(entry.handle, _HEAD, 0), stack)
        else:
            stack.close()
    return files


def _copy(file: Held) -> int:
    copy, at, size = os.memfd_create("database"), 0, file.entry.status.st_size
    file.stack.callback(os.close, copy)
    while at < size and (sent := os.sendfile(copy, file.handle, at, size - at)):
        at += sent
    return copy


def is_database(path: tuple[str, ...]) -> bool:
    """Return whether the name of this file shows a database."""
    return bool(path[-1] in (*_SERVERS, "dump.rdb") or _SINGLE.fullmatch(path[-1])) and not _is_cache(path)


def _is_cache(path: tuple[str, ...]) -> bool:
    return any(map(_CACHE.fullmatch, path))
