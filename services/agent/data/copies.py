"""Receive the copy of a `data` folder. It stays among the unfinished work until the console accepts it."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from typing import IO

from services.agent.data import stream as data_stream
from services.agent.data import tree
from services.agent.data.folders import Folder
from services.agent.values import Json

SYNC = "/bin/sync"
_PREFIX = "copy-"


def receive(folder: Folder, copy: str, stream: IO[bytes], *, replaces: bool = False) -> int:
    """Store a copy, and return the inode of its top. Raise OSError; then nothing is left of it.

    `replaces`: the application may have a folder here.
    """
    if not replaces:
        _check_free(folder)
    work = _work(folder, copy)
    folder.root.mkdir(mode=0o700, exist_ok=True)
    work.mkdir(parents=True)
    try:
        for name in ("files", "links"):
            (work / name).mkdir()
        data_stream.unpack(stream, work / "files", work / "links")
    except BaseException:
        folder.erase([work])
        raise
    return (work / "files").stat().st_ino


def checksum(folder: Folder, copy: str) -> Json:
    """Write a copy to the disk, and return its checksum. Raise OSError."""
    work = _work(folder, copy)
    folder.erase([work / "links"])
    done = subprocess.run([SYNC, "--file-system", str(work)], env={}, capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(done.stderr.strip())
    return tree.checksum(work / "files")


def accept(folder: Folder, copy: str, inode: int) -> None:
    """Make a copy the application's folder, unless it is that already. Raise OSError."""
    if not is_accepted(folder, inode):
        _check_free(folder)
        (_work(folder, copy) / "files").rename(folder.path)
    with tree.opened(folder.path.parent, tree.FOLDER) as handle:
        os.fsync(handle)
    discard(folder)


def discard(folder: Folder) -> None:
    """Delete all copies that were not accepted. Raise OSError."""
    folder.erase(list(folder.unfinished.glob(f"{_PREFIX}*")))


def exists(folder: Folder, copy: str) -> bool:
    """Return whether a copy waits to be accepted."""
    return (_work(folder, copy) / "files").is_dir()


def is_accepted(folder: Folder, inode: int) -> bool:
    """Return whether the copy with this top is the application's folder."""
    return folder.path in folder.parts() and folder.path.stat().st_ino == inode


def _check_free(folder: Folder) -> None:
    if os.path.lexists(folder.path):
        raise OSError(f"this host has data of {folder.app} already")


def _work(folder: Folder, copy: str) -> Path:
    return folder.unfinished / f"{_PREFIX}{copy}"
