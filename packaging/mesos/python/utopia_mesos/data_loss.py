"""Notice that a start has created a `data` folder anew, because the one of an earlier start had disappeared.

A file beside ROOT remembers each folder, so it stays when a disk is not mounted. The mark is an attribute of the new
folder: it follows a move, and it is gone when a restore or a mount puts another folder in that place.
"""

from __future__ import annotations

import errno
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import data_layout
from .data_folders import Folder

_MARK = "user.utopia.lost"


@contextmanager
def watched(folder: Folder) -> Iterator[None]:
    """Mark the folder if it is created inside the context, although this host should have had it."""
    seen = _seen(folder)
    is_gone = os.path.lexists(seen) and not os.path.lexists(folder.path)
    try:
        yield
    finally:  # a failed start can leave a folder, which the next one uses
        with _only_logged(folder):
            if folder.path.exists():
                if is_gone:
                    os.setxattr(folder.path, _MARK, b"1")
                seen.parent.mkdir(mode=0o700, exist_ok=True)
                seen.touch()


def forget(folder: Folder) -> None:
    """Expect the folder no longer: the platform itself has taken it away."""
    with _only_logged(folder):
        _seen(folder).unlink(missing_ok=True)


def is_marked(folder: Folder) -> bool:
    """Return whether the folder stands in for a lost one. Raise OSError."""
    return any(_marked(folder))


def accept(folder: Folder) -> bool:
    """Remove the mark. Return whether there was one. Raise OSError."""
    paths = list(_marked(folder))
    for path in paths:
        os.removexattr(path, _MARK, follow_symlinks=False)
    return bool(paths)


def _marked(folder: Folder) -> Iterator[Path]:
    inner = [folder.path / data_layout.ORIGINAL] if data_layout.is_divided(folder) else []
    for path in (folder.path, *inner):
        try:
            if _MARK in os.listxattr(path, follow_symlinks=False):
                yield path
        except OSError as error:
            if error.errno not in (errno.ENOENT, errno.ENOTSUP):
                raise


def _seen(folder: Folder) -> Path:
    return folder.root.with_name(f"{folder.root.name}-seen") / folder.app.replace("/", ":")


@contextmanager
def _only_logged(folder: Folder) -> Iterator[None]:
    """Keep a failure of this record from preventing a start or a removal."""
    try:
        yield
    except OSError as error:
        print(f"Failed to record the state of the data folder of {folder.app}: {error}", file=sys.stderr)
