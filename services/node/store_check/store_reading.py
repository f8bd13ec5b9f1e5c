# managed by Salt - edit services/node/store_check/store_reading.py
"""Collect what one reading of a store finds, within a time limit."""

import ctypes
import errno
import os
import struct
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import IO, Any

CHANGED, SHORT, MISSING = "has a wrong checksum", "has lost its end", "is missing"
_ALL_BITS = 0xFFFFFFFF


class DamageError(Exception):
    """The text completes a sentence that starts with the name of a file."""


class _TimeUpError(Exception):
    pass


class Reading:
    """`damage`: reasons by path. `unread`: paths for which the time did not suffice. `facts`: for a repair.

    No checksum reveals a log that has lost its end. So `reached` has how far each file went, for the next reading.
    """

    def __init__(
        self, folders: Sequence[Path], seconds: float, before: dict[str, Any], suspects: dict[str, str] | None = None
    ) -> None:
        self.folders, self._before, self._suspects = folders, before, suspects or {}
        self.deadline = time.monotonic() + seconds
        self.damage: dict[str, str] = {}
        self.unread: set[str] = set()
        self.facts: dict[str, Any] = {}
        self.reached: dict[str, int] = {}
        self.identity = ""

    def earlier(self, folder: Path, epoch: str = "") -> dict[str, int]:
        """Return how far the files went before. That says nothing about a folder that was put in its place."""
        self.identity = f"{folder} {folder.stat().st_ino} {epoch}" if folder.exists() else ""
        return dict(self._before["reached"]) if self.identity and self.identity == self._before["identity"] else {}

    def note(self, file: Path, reached: int) -> None:
        """Record how far a file goes. It must be on the disk, or a power cut would look like damage."""
        if self._before["reached"].get(str(file)) != reached:
            sync(file)
        self.reached[str(file)] = reached

    def in_order(self, paths: Iterable[Path]) -> list[Path]:
        """Return suspects first, and then what has changed last."""
        return sorted(paths, key=lambda path: (str(path) not in self._suspects, -_changed(path)))

    def tick(self) -> None:
        """Leave the current part if the time is up."""
        if time.monotonic() > self.deadline:
            raise _TimeUpError

    def blocks(self, stream: IO[bytes], size: int) -> Iterator[bytes]:
        """Yield the next `size` bytes."""
        for left in range(size, 0, -(1 << 20)):
            self.tick()
            yield take(stream, min(left, 1 << 20))

    @contextmanager
    def part(self, path: Path) -> Iterator[None]:
        """Record an error inside the context as damage of `path`, unless its cause is not in the files."""
        try:
            yield
        except _TimeUpError:
            self.unread.add(str(path))
            if why := self._suspects.get(str(path)):
                self.damage[str(path)] = why
        except DamageError as error:
            self.damage[str(path)] = str(error)
        except (struct.error, ValueError):
            self.damage[str(path)] = "is malformed"
        except FileNotFoundError as error:
            self.damage[str(path)] = MISSING if error.filename == str(path) else f"lacks {Path(error.filename).name}"
        except OSError as error:
            if error.errno not in (errno.EIO, errno.EBADMSG, errno.EUCLEAN):
                raise
            self.damage[str(path)] = f"cannot be read: {error.strerror}"


def require(condition: object, otherwise: str = CHANGED) -> None:
    """Raise DamageError unless the condition holds."""
    if not condition:
        raise DamageError(otherwise)


def take(stream: IO[bytes], size: int) -> bytes:
    """Return exactly `size` bytes."""
    require(0 <= size < 1 << 28)  # a damaged length must not fill the memory
    data = stream.read(size)
    require(len(data) == size, SHORT)
    return data


def varint(stream: IO[bytes]) -> int:
    """Return a number with seven bits per byte, the lowest first."""
    number = 0
    for shift in range(0, 70, 7):
        byte = take(stream, 1)[0]
        number |= (byte & 0x7F) << shift
        if byte < 0x80:
            return number
    raise DamageError(CHANGED)


def sync(path: Path) -> None:
    """Wait until a file or a folder is on the disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def crc32c(data: bytes) -> int:
    """Return Castagnoli's checksum."""
    return _crc_function()(_ALL_BITS, data, len(data)) ^ _ALL_BITS


@cache
def _crc_function() -> Callable[[int, bytes, int], int]:
    """Python has none. Nearly every host has the library of e2fsprogs, which is far faster than our loop."""
    with suppress(OSError):
        prototype = ctypes.CFUNCTYPE(ctypes.c_uint32, ctypes.c_uint32, ctypes.c_char_p, ctypes.c_size_t)
        return prototype(("ext2fs_crc32c_le", ctypes.CDLL("libext2fs.so.2")))
    table = list(range(256))
    for _ in range(8):
        table = [each >> 1 ^ 0x82F63B78 * (each & 1) for each in table]

    def in_python(value: int, data: bytes, _size: int) -> int:
        for byte in data:
            value = table[value & 0xFF ^ byte] ^ value >> 8
        return value

    return in_python


def _changed(path: Path) -> float:
    with suppress(FileNotFoundError):  # the service deletes files meanwhile
        return max(each.stat().st_ctime for each in (path, *path.rglob("*")))
    return time.time()
