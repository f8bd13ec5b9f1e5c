"""Read a `data` folder entry by entry, and compute its checksum. No link is followed.

Memory does not grow with the size or the number of files, apart from one number for each file with several names.
"""

from __future__ import annotations

import errno
import hashlib
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from services.agent.values import Json

BLOCK = 1 << 20
DEEPEST = 200  # levels of folders. Each needs two of a service's 1024 file descriptors
FOLDER = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW
KEPT_ATTRIBUTES = ("user.", "system.posix_acl_")  # the others belong to the host, or need more privileges


@dataclass(frozen=True)
class Entry:
    """`path`: its names below the top, which has none. `handle`: of a file or folder, open until the next entry."""

    path: tuple[str, ...]
    status: os.stat_result
    handle: int | None = None
    target: str = ""  # of a symbolic link

    @property
    def is_shared(self) -> bool:
        """Return whether it has hard links."""
        return self.status.st_nlink > 1 and not stat.S_ISDIR(self.status.st_mode)

    def facts(self) -> Json:
        """Return what a copy must keep, apart from the content."""
        status = self.status
        return {
            "mode": status.st_mode,
            "owner": [status.st_uid, status.st_gid],
            "modified": status.st_mtime_ns,
            "size": status.st_size if stat.S_ISREG(status.st_mode) else 0,
            "target": self.target,
            "attributes": {} if self.handle is None else _attributes(self.handle),
        }

    def blocks(self, *, aligned: bool = False) -> Iterator[tuple[int, bytes]]:
        """Yield position and content of a file's parts, without its holes. `aligned`: each starts at a full BLOCK."""
        at, size = 0, self.status.st_size
        while self.handle is not None and stat.S_ISREG(self.status.st_mode) and at < size:
            try:
                at = os.lseek(self.handle, at, os.SEEK_DATA)
            except OSError as error:
                if error.errno == errno.ENXIO:  # the rest is a hole
                    return
                raise
            end = size if aligned else os.lseek(self.handle, at, os.SEEK_HOLE)
            at -= at % BLOCK if aligned else 0
            content = os.pread(self.handle, min(BLOCK, end - at), at)
            if not content:
                raise OSError(f"{shown(self.path)} changes while it is read")
            yield at, content
            at += len(content)


def entries(top: Path) -> Iterator[Entry]:
    """Yield the folder and all that is in it, each folder before its content. Raise OSError.

    Sockets are left out: they have no content, and no program listens on them after a stop.
    """
    with opened(top, FOLDER | os.O_NOATIME) as handle:
        yield from _folder((), handle)


def _folder(path: tuple[str, ...], handle: int) -> Iterator[Entry]:
    if len(path) > DEEPEST:
        raise OSError(f"{shown(path[:3])} has more than {DEEPEST} levels of folders")
    yield Entry(path, os.fstat(handle), handle)
    with os.scandir(handle) as found:
        for each in found:
            below, status = (*path, each.name), each.stat(follow_symlinks=False)
            if stat.S_ISDIR(status.st_mode):
                with opened(each.name, FOLDER | os.O_NOATIME, handle) as inner:
                    yield from _folder(below, inner)
            elif stat.S_ISREG(status.st_mode):
                with opened(each.name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOATIME, handle) as inner:
                    yield Entry(below, status, inner)
            elif stat.S_ISLNK(status.st_mode):
                yield Entry(below, status, target=os.readlink(each.name, dir_fd=handle))
            elif stat.S_ISFIFO(status.st_mode):
                yield Entry(below, status)
            elif not stat.S_ISSOCK(status.st_mode):
                raise OSError(f"{shown(below)} is a device, which cannot be copied")


def checksum(top: Path) -> Json:
    """Return the number of `entries`, and a `checksum` of names, facts, content and hard links. Raise OSError.

    It is a sum, because each file system lists a folder in its own order. Holes count as zeros.
    """
    total = number = 0
    shared: dict[int, int] = {}
    for entry in entries(top):
        digest = hashlib.sha256(ascii((entry.path, entry.facts())).encode())
        for at, content in entry.blocks(aligned=True):
            if content != bytes(len(content)):
                digest.update(at.to_bytes(8))
                digest.update(content)
        value, number = int.from_bytes(digest.digest()), number + 1
        if entry.is_shared:
            shared[entry.status.st_ino] = shared.get(entry.status.st_ino, 0) + value
        else:
            total += _mixed(value)
    total += sum(map(_mixed, shared.values()))
    return {"entries": number, "checksum": f"{total % (1 << 256):064x}"}


def _mixed(value: int) -> int:
    return int.from_bytes(hashlib.sha256(hex(value).encode()).digest())


@contextmanager
def opened(name: str | Path, flags: int, folder: int | None = None) -> Iterator[int]:
    """Yield a file descriptor. A new file is private. Raise OSError."""
    handle = os.open(name, flags, 0o600, dir_fd=folder)
    try:
        yield handle
    finally:
        os.close(handle)


def shown(path: tuple[str, ...]) -> str:
    """Return a path for a message: short, and without control characters."""
    return ascii("/".join(path)[:200] or ".")


def _attributes(handle: int) -> dict[str, str]:
    try:
        names = os.listxattr(handle)
    except OSError as error:
        if error.errno == errno.ENOTSUP:
            return {}
        raise
    return {name: os.getxattr(handle, name).hex() for name in sorted(names) if name.startswith(KEPT_ATTRIBUTES)}
