"""Measure the disk of the data, and hold back the space for one recovery."""

from __future__ import annotations

import errno
import os
import tempfile
import threading
from contextlib import suppress
from pathlib import Path
from typing import IO

from .probe import Cause

LEAST = 32 << 20  # bytes. With less, a small commit may still pass, but tables and logs cannot grow
_LEAST_FILES = 16


class Disk:
    """Its files have no names. So no copy includes them, and the end of the container frees them for the next one."""

    def __init__(self, root: Path, reserve: int) -> None:
        self._root, self._size = root, reserve
        self._reserve: IO[bytes] | None = None
        self._lent = 0  # bytes of a released reserve, which are not for new rows
        self._lock = threading.Lock()

    def is_full(self) -> bool:
        """Return whether writes fail, or are about to."""
        return self._free() - self._lent < LEAST

    def trouble(self) -> Cause:
        """Write a block to the disk, and return why that fails."""
        if self.is_full():
            return Cause.DISK_FULL
        try:
            with tempfile.TemporaryFile(dir=self._root, buffering=0) as file:
                file.write(bytes(4096))
                os.fdatasync(file.fileno())
        except OSError as error:
            return Cause.DISK_FULL if error.errno in (errno.ENOSPC, errno.EDQUOT) else Cause.DISK_FAILS
        return Cause.NONE

    def hold(self) -> None:
        """Take the reserve, if the disk can spare it. Raise OSError."""
        with self._lock:
            if self._size and not self._reserve and self._free() >= self._size + 2 * LEAST:
                self._reserve, self._lent = tempfile.TemporaryFile(dir=self._root), 0  # noqa: SIM115 - see release
                os.posix_fallocate(self._reserve.fileno(), 0, self._size)

    def release(self) -> None:
        """Give the reserve to a server that cannot serve readers without it."""
        with self._lock:
            if self._reserve:
                self._lent = self._size
                self._reserve.close()
                self._reserve = None

    def _free(self) -> int:
        found = os.statvfs(self._root)
        return 0 if found.f_files and found.f_favail < _LEAST_FILES else found.f_bavail * found.f_frsize


def size(folder: Path) -> int:
    """Return the bytes that the files of a running server take."""
    total = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            with suppress(FileNotFoundError):
                total += Path(parent, name).lstat().st_blocks * 512
    return total
