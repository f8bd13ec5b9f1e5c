"""Save lines that a rotation or a removal deletes before the shipper has read them.

Each log stays open here. When its last name is gone, its unread rest is copied to a folder that the shipper reads too.
A copy is named CONTAINER.APP.TIME.log. Its lines have the same ids, so copying too much does no harm.
The excess of a flood waits there too, as *.held with one message in each row. It moves to *.paced.log piece by piece.
"""

import os
import re
import shutil
import stat
import time
import zlib
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from services.node.log_watch import canary_parts

_CHUNK = 1 << 20
_LARGEST = 1 << 30  # a task can give its own log any size
_LARGEST_HELD = 16 << 20  # it passes through memory
_APP = re.compile(rb'"MARATHON_APP_ID":"([^"]*)')
_COPY = re.compile(r"[^.]+\.\w+\.\d+\.(log|paced\.log|held)")
_QUEUED = re.compile(rb"iQueueSize:2:\d+:([1-9]\d*):.*?sizeOnDisk:2:\d+:(\d+):", re.DOTALL)
_HELD, _PACED = "held", "paced.log"
# Bytes of one file. Held lines are dropped by the file, and rsyslog is slow to close deleted ones.
_FULL = {_HELD: 1 << 20, _PACED: 8 << 20}
_PIECE, _LINE = 128 << 10, 256  # bytes that are fed at once, and those of a usual line
_SHORT = 800  # lines in the shipper's buffer, which it sends within a second
LINGER_SECONDS = 10.0  # the shipper keeps the last lines of a file in memory while it waits for the rest of a trace


def positions(shipper: Path) -> defaultdict[int, set[int]]:
    """Return inode -> the positions that rsyslog or Fluentd has stored. Some can be those of a deleted file."""
    found = defaultdict(set)
    for path in shipper.glob("imfile-state:*"):
        with suppress(FileNotFoundError):
            if offset := re.search(rb'"curr_offs": (\d+)', path.read_bytes()):
                found[int(path.name.split(":")[1])].add(int(offset[1]))
    for path in shipper.glob("*.positions"):
        with suppress(FileNotFoundError):
            for position, inode in re.findall(rb"\t(0[0-9a-f]{15})\t([0-9a-f]+)\n", path.read_bytes()):
                found[int(inode, 16)].add(int(position, 16))
    return found


def _lines(rows: bytes) -> int:
    return rows.count(b"\n") + rows.count(b'},{"log":"')


def app_in(records: bytes) -> str:
    """Return the first application that records name, or an empty text."""
    named = _APP.search(records)
    return named[1][:200].decode(errors="replace") if named else ""


@dataclass
class _Log:
    path: Path
    descriptor: int
    stale: set[int]  # positions that its inode had before it
    position: int = 0
    unread_at: float = 0.0
    kind: str = ""  # the end of its name, in our own folder
    _app: str = ""

    @property
    def app(self) -> str:
        """Return the application that has written it, or an empty text."""
        self._app = self._app or app_in(os.pread(self.descriptor, _PIECE, 0))
        return self._app

    def rest(self) -> Iterator[bytes]:
        end = min(os.fstat(self.descriptor).st_size, self.position + _LARGEST)
        return (os.pread(self.descriptor, _CHUNK, at) for at in range(self.position, end, _CHUNK))

    def unread_lines(self) -> int:
        return sum(map(_lines, self.rest()))


class Rescue:
    """`unread`: the bytes that the shipper has not read, in logs and their copies.

    `behind`: the applications that have many of them. `losers`: those that have lost lines, until the caller clears it.
    """

    def __init__(self, folder: Path, shipper: Path, limit: int) -> None:
        self._folder, self._shipper, self._limit = folder, shipper, limit
        self._logs: dict[tuple[int, int], _Log] = {}
        self._positions: defaultdict[int, set[int]] = defaultdict(set)
        self._growing: dict[tuple[str, str], Path] = {}  # container and kind -> the file to append to
        self._fed: dict[str, float] = {}  # application -> when
        self._dropped = self.unread = 0
        self.behind: set[str] = set()
        self.losers: set[str] = set()
        for path in folder.glob("*"):
            if _COPY.fullmatch(path.name):
                self._hold(path)

    def update(self, changed: Iterable[Path]) -> int:
        """Open new logs in these folders, and rescue deleted ones. Return the number of lines that did not fit."""
        for folder in changed:
            with suppress(FileNotFoundError):
                for path in folder.glob("*-json.lo*[g0-9]"):
                    self._hold(path)
        self._positions = positions(self._shipper)
        self.unread, self.behind = 0, set()
        for key, log in list(self._logs.items()):
            found = os.fstat(log.descriptor)
            possible = [each for each in self._positions[found.st_ino] - log.stale if each <= found.st_size]
            before = log.position
            if log.kind != _HELD:
                log.position = min(max([log.position, *possible]), found.st_size)
            self.unread += found.st_size - log.position
            if log.kind == _HELD or found.st_size - log.position > _CHUNK:
                self.behind.add(log.app)
            if not found.st_nlink:
                self.drop(log.app, self._copy(log))
                os.close(self._logs.pop(key).descriptor)
            elif before < found.st_size:
                log.unread_at = time.monotonic()
            elif log.path.parent == self._folder and time.monotonic() - log.unread_at >= LINGER_SECONDS:
                self._delete(key)
        self._trim()
        dropped, self._dropped = self._dropped, 0
        return dropped

    @property
    def holds(self) -> bool:
        """Return whether lines are held back."""
        return any(log.kind == _HELD for log in list(self._logs.values()))

    def hold_back(self, container: str, messages: Sequence[bytes]) -> None:
        """Keep messages until the shipper has room. `update` enforces the limit."""
        app = app_in(messages[0])
        start = f"{container}.{zlib.crc32((app or container).encode()):08x}"
        rows = [part + b"\n" for each in messages for part in canary_parts.of(each)]
        first = size = 0
        for end, row in enumerate(rows, 1):
            if (size := size + len(row)) >= _PIECE or end == len(rows):
                if not self._append(start, _HELD, piece := b"".join(rows[first:end])):
                    self.drop(app, _lines(piece))
                first, size = end, 0

    def has_room(self, coming: int = 0) -> bool:
        """Return whether the shipper's buffer is short, also with these further lines."""
        with suppress(FileNotFoundError):
            if queued := _QUEUED.search((self._shipper / "containers.qi").read_bytes()):
                coming += max(int(queued[1]), int(queued[2]) // (4 * _LINE))  # a message can have many lines
        return coming < _SHORT

    def feed(self) -> None:
        """Give the shipper one piece of held lines if it has room. Applications take turns. Call `update` before."""
        held = {key: log for key, log in self._logs.items() if log.kind == _HELD}
        paced = (log for log in self._logs.values() if log.kind == _PACED)
        if not (held and self.has_room(sum(os.fstat(log.descriptor).st_size - log.position for log in paced) // _LINE)):
            return
        self._fed = {log.app: self._fed.get(log.app, 0) for log in held.values()}
        key = min(held, key=lambda each: (self._fed[held[each].app], held[each].path.name.split(".")[2]))
        log = held[key]
        with open(log.descriptor, "rb", closefd=False) as file:
            file.seek(log.position)
            rows = file.readlines(_PIECE)
        # A row without its end is from a write that failed. Quotes in a record's text are escaped.
        piece = b"".join(row for row in rows if row.endswith(b"\n")).replace(b'},{"log":"', b'}\n{"log":"')
        if not piece or self._append(log.path.name.rsplit(".", 2)[0], _PACED, piece):
            log.position += sum(map(len, rows))
        self._fed[log.app] = time.monotonic()
        if log.position >= os.fstat(log.descriptor).st_size:
            self._delete(key)

    def _append(self, start: str, kind: str, rows: bytes) -> bool:
        """Add rows to the newest file whose name starts and ends so. Return whether that has worked."""
        path = self._growing.pop((start, kind), None) or self._folder / f"{start}.{time.time_ns()}.{kind}"
        try:
            self._folder.mkdir(exist_ok=True)
            with path.open("ab") as file:
                self._hold(path)
                file.write(rows)
                size = file.tell()
        except OSError as error:
            print(f"Cannot write {path}: {error.strerror}")
            return False
        if size < _FULL[kind]:
            self._growing[start, kind] = path
        return True

    def drop(self, app: str, lines: int) -> None:
        """Count lost lines for the next `update`."""
        self._dropped += lines
        if lines and app:
            self.losers.add(app)

    def _hold(self, path: Path) -> None:
        try:
            descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        except FileNotFoundError:  # after a rotation, an event with its new name follows
            return
        except OSError as error:
            print(f"Cannot open {str(path)!r}: {error.strerror}")
            return
        found = os.fstat(descriptor)
        if (key := (found.st_dev, found.st_ino)) in self._logs or not stat.S_ISREG(found.st_mode):
            os.close(descriptor)
        else:
            kind = path.name.split(".", 3)[-1] if path.parent == self._folder else ""
            self._logs[key] = _Log(path, descriptor, self._positions[found.st_ino], 0, time.monotonic(), kind)

    def _copy(self, log: _Log) -> int:
        """Return the number of lines that could not be copied."""
        lines, folder = log.unread_lines(), log.path.parent
        if not lines or folder == self._folder or os.fstat(log.descriptor).st_size - log.position > self._limit:
            return lines
        container = folder.parent.name if folder.name == ".log" else folder.name[:12]
        floods = log.app and any(each.kind == _HELD and each.app == log.app for each in self._logs.values())
        if floods and os.fstat(log.descriptor).st_size - log.position <= _LARGEST_HELD:
            # The shipper is behind, and would only set these lines aside.
            self.hold_back(container, [b"".join(log.rest()).rstrip(b"\n").replace(b"\n", b",")])
            return 0
        app = zlib.crc32((log.app or container).encode())
        draft = self._folder / "draft"
        try:
            self._folder.mkdir(exist_ok=True)
            with draft.open("wb") as file:
                file.writelines(log.rest())
            self._hold(draft.rename(self._folder / f"{container}.{app:08x}.{time.time_ns()}.log"))
        except OSError as error:
            print(f"Cannot rescue {lines} lines of {container}: {error.strerror}")
            draft.unlink(missing_ok=True)
            return lines
        return 0

    def _trim(self) -> None:
        """Delete the oldest copies of the application that has the most, until the rest fits."""
        copies = defaultdict(list)
        taken: Counter[str] = Counter()
        for key, log in self._logs.items():
            if log.path.parent == self._folder:
                _, app, began, *_ = log.path.name.split(".")
                copies[app].append((began, key, size := os.fstat(log.descriptor).st_size))
                taken[app] += size
        limit = min(self._limit, (taken.total() + shutil.disk_usage(self._folder.parent).free) // 2)
        while taken.total() > limit:
            app = taken.most_common(1)[0][0]
            copies[app].sort()
            _, key, size = copies[app].pop(0)
            taken[app] -= size
            self.drop(self._logs[key].app, self._logs[key].unread_lines())
            self._delete(key)

    def _delete(self, key: tuple[int, int]) -> None:
        log = self._logs.pop(key)
        self._growing = {name: path for name, path in self._growing.items() if path != log.path}
        log.path.unlink(missing_ok=True)
        os.close(log.descriptor)
