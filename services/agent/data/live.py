"""Read a `data` folder while its application writes to it, as a stream of data/stream.py.

Files may vanish, grow or shrink meanwhile, and the stream stays valid. Its last line is
{"end": true, "entries", "changed", "torn", "checksum"}. `changed` counts the entries that changed while they were read.
`torn` names the first files of databases that this may have damaged (data/database_files.py).

A backup stores equal bytes once. So the stream has nothing that differs between two readings of the same files: names
are sorted, and there are no inodes or times of access. A file without holes is one part, because a line after each
block would cut content that has moved within its file, as in a dump, at other places each time.
"""

from __future__ import annotations

import errno
import hashlib
import heapq
import json
import os
import stat
from collections import deque
from collections.abc import Collection, Generator, Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from services.agent.data import database_files
from services.agent.data.database_files import Held, Server
from services.agent.data.stream import line
from services.agent.data.tree import BLOCK, DEEPEST, FOLDER, Entry, opened, shown
from services.agent.values import Json

NAMES_AT_ONCE = 50_000  # of a folder, in memory
_TORN_NAMED = 3
_FILE = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY | os.O_NOATIME
_REPLACED = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP, errno.ENXIO, errno.EINVAL)  # gone, or of another type now


def pack(top: Path, inside: Sequence[str] = (), more: Json | None = None) -> Generator[bytes, None, None]:
    """Yield the stream. With `inside`, the content of this subfolder takes the place of the folder's content.

    `more` is added to the last line.
    """
    reading = _Reading()
    try:
        with ExitStack() as stack:
            handle = outer = stack.enter_context(opened(top, FOLDER | os.O_NOATIME))
            for name in inside:
                try:
                    handle = stack.enter_context(opened(name, FOLDER | os.O_NOATIME, handle))
                except OSError as error:
                    raise OSError(f"`backup.folder` {shown(tuple(inside))} is no folder: {error.strerror}") from error
            yield reading.announce(Entry((), os.fstat(outer), outer))
            yield from reading.content((), handle)
            if not os.path.samestat(os.fstat(handle), top.joinpath(*inside).lstat()):
                raise OSError("the folder was replaced while it was read")  # noqa: TRY301
    except OSError as error:
        yield line({"error": str(error)})
    else:
        yield line({"end": True, **reading.summary(), **(more or {})})


def summary(top: Path) -> Json:
    """Return the last line of the folder's stream. A faithful copy has the `checksum` of the stream that it is from."""
    found: Json = json.loads(deque(pack(top), maxlen=1)[0])
    return found


class _Reading:
    """One pass through a folder."""

    def __init__(self) -> None:
        self._sum = _Sum()
        self._entries = self._changed = 0
        self._torn: list[str] = []
        self._shared: dict[tuple[int, int, int], int] = {}  # the number of each file with hard links

    def summary(self) -> Json:
        return {"entries": self._entries, "changed": self._changed, "torn": self._torn, "checksum": self._sum.result()}

    def announce(self, entry: Entry, shared: int | None = None) -> bytes:
        """Return the line of an entry. The checksum lacks `shared`: the other names may be outside the stream."""
        facts = self._counted(entry, entry.facts())
        return line({**facts, "read": entry.status.st_mtime_ns, "shared": shared})

    def content(self, path: tuple[str, ...], folder: int, server: Server | None = None) -> Iterator[bytes]:
        if len(path) > DEEPEST:
            raise OSError(f"{shown(path[:3])} has more than {DEEPEST} levels of folders")
        server = server or database_files.server(path, folder)
        held: dict[str, Held | None] = {}  # the files of a database that wait for their turn
        try:
            for name in _merged(_names(folder), held):
                if name not in held:
                    yield from self._listed((*path, name), folder, server, held)
                if file := held.pop(name, None):
                    with file.stack:
                        yield from self._entry(file.entry, None, file.copy)
                        self._note(file.entry.path, is_torn=file.is_torn())
        finally:
            for file in filter(None, held.values()):
                file.stack.close()

    def _listed(
        self, path: tuple[str, ...], folder: int, server: Server | None, held: dict[str, Held | None]
    ) -> Iterator[bytes]:
        """Yield an entry, or add it to `held` if it is a database."""
        with ExitStack() as stack:
            try:
                entry = _open(path, folder, stack)
            except OSError as error:
                if error.errno not in _REPLACED:
                    raise
                self._changed += 1
                self._note(path, is_torn=bool(server and server.has(path)))
                return
            if entry is not None and not (server and server.has(path)) and database_files.is_single(entry):
                held |= database_files.hold(path, partial(_open_if_there, folder))
            elif entry is not None:
                yield from self._entry(entry, server)
                if server and entry.handle is not None and stat.S_ISREG(entry.status.st_mode):
                    self._note(path, is_torn=server.is_torn(entry, os.fstat(entry.handle)))

    def _note(self, path: tuple[str, ...], *, is_torn: bool) -> None:
        if is_torn and len(self._torn) < _TORN_NAMED:
            self._torn.append(shown(path))

    def _entry(self, entry: Entry, server: Server | None, copy: int | None = None) -> Iterator[bytes]:
        status, shared = entry.status, None
        if entry.is_shared:
            same = (status.st_ino, status.st_mtime_ns, status.st_size)  # a new file can get the inode of a deleted one
            if same in self._shared:
                yield line(self._counted(entry, {"link": self._shared[same]}))
                return
            shared = self._shared[same] = int.from_bytes(hashlib.sha256(ascii(entry.path).encode()).digest()[:12])
        yield self.announce(entry, shared)
        if entry.handle is not None and stat.S_ISDIR(status.st_mode):
            yield from self.content(entry.path, entry.handle, server)
        elif entry.handle is not None:
            yield from self._file(entry.handle, status, entry.handle if copy is None else copy)

    def _file(self, handle: int, status: os.stat_result, source: int) -> Iterator[bytes]:
        """Yield as many bytes as were announced: none that came later, and zeros for those that are gone."""
        for at, end in _extents(source, status.st_size):
            yield line({"at": at, "bytes": end - at})
            position = at
            while position < end:
                length = min(BLOCK - position % BLOCK, end - position)
                content = os.pread(source, length, position) or bytes(length)
                self._sum.add_content(position, content)
                yield content
                position += len(content)
        now = os.fstat(handle)
        self._changed += (now.st_size, now.st_mtime_ns) != (status.st_size, status.st_mtime_ns)

    def _counted(self, entry: Entry, facts: Json) -> Json:
        placed = {"depth": len(entry.path), "name": "".join(entry.path[-1:]), **facts}
        self._entries += 1
        self._sum.add_line(line(placed))
        return placed


class _Sum:
    """A checksum in which holes and zeros are the same, because each file system makes holes in its own way."""

    def __init__(self) -> None:
        self._digest = hashlib.sha256()
        self._number, self._block = 0, bytearray()

    def add_line(self, text: bytes) -> None:
        self._end_block()
        self._digest.update(text)

    def add_content(self, at: int, content: bytes) -> None:
        """Add a piece that lies within one BLOCK."""
        if at // BLOCK != self._number:
            self._end_block()
        self._number = at // BLOCK
        self._block += bytes(at % BLOCK - len(self._block))
        self._block += content

    def result(self) -> str:
        self._end_block()
        return self._digest.hexdigest()

    def _end_block(self) -> None:
        if content := self._block.rstrip(b"\0"):
            self._digest.update(b"%d %d\n" % (self._number, len(content)))
            self._digest.update(content)
        self._block.clear()


def _names(folder: int) -> Iterator[str]:
    """Yield each name once, in order. A listing can repeat a name that is created again meanwhile."""
    last = ""
    while True:
        with os.scandir(folder) as found:
            names = heapq.nsmallest(NAMES_AT_ONCE, (each.name for each in found if each.name > last))
        yield from dict.fromkeys(names)
        if len(names) < NAMES_AT_ONCE:
            return
        last = names[-1]


def _merged(names: Iterator[str], more: Collection[str]) -> Iterator[str]:
    """Yield both in order. The caller adds later names to `more`, and removes each one that it gets."""
    for name in names:
        while (first := min(more, default=name)) < name:
            yield first
        yield name
    while more:
        yield min(more)


def _open_if_there(folder: int, path: tuple[str, ...], stack: ExitStack) -> Entry | None:
    try:
        return _open(path, folder, stack)
    except OSError as error:
        if error.errno not in (*_REPLACED, errno.ENAMETOOLONG):
            raise
        return None


def _open(path: tuple[str, ...], folder: int, stack: ExitStack) -> Entry | None:
    """Return an entry, or None for a socket or a device. Raise OSError."""
    status = os.stat(path[-1], dir_fd=folder, follow_symlinks=False)
    if stat.S_ISLNK(status.st_mode):
        return Entry(path, status, target=os.readlink(path[-1], dir_fd=folder))
    if stat.S_ISFIFO(status.st_mode):
        return Entry(path, status)
    if not (stat.S_ISDIR(status.st_mode) or stat.S_ISREG(status.st_mode)):
        return None
    handle = stack.enter_context(opened(path[-1], _FILE, folder))
    now = os.fstat(handle)
    if stat.S_IFMT(now.st_mode) != stat.S_IFMT(status.st_mode):
        raise OSError(errno.ENOENT, "it was replaced")
    return Entry(path, now, handle)


def _extents(handle: int, size: int) -> Iterator[tuple[int, int]]:
    """Yield start and end of the parts between the holes, up to `size`."""
    end = 0
    while end < size:
        try:
            at = os.lseek(handle, end, os.SEEK_DATA)
            end = min(os.lseek(handle, at, os.SEEK_HOLE), size)
        except OSError as error:
            if error.errno == errno.ENXIO:  # the rest is a hole, or gone
                return
            raise
        if at < end:
            yield at, end
