"""Put a restored copy in the place of a `data` folder, and undo that. Nothing is deleted.

The replaced folder becomes NAME@before-TIME. A copy that is taken back becomes NAME@failed-TIME, because an instance
may have written to it. Both functions can be repeated after an interruption at any point.
"""

from __future__ import annotations

import os
from collections.abc import Callable

from services.agent.data import copies, loss, tree
from services.agent.data.folders import Folder
from services.agent.values import Json


def swap(folder: Folder, copy: str, inode: int, time: str, check_quiet: Callable[[], object]) -> Json:
    """Return the label of the replaced folder as `kept`, if there was one. Raise OSError."""
    before = folder.beside(f"before-{time}")
    if not copies.is_accepted(folder, inode):
        check_quiet()
        if not copies.exists(folder, copy):
            raise OSError("the verified copy is gone")
    with loss.replacing(folder, time):
        if not copies.is_accepted(folder, inode):
            _set_aside(folder, before)
        copies.accept(folder, copy, inode)
    return _kept(before)


def undo(folder: Folder, inode: int, time: str, check_quiet: Callable[[], object]) -> Json:
    """Return the label of the copy as `kept`, if it had become the folder. Raise OSError."""
    before, failed = folder.beside(f"before-{time}"), folder.beside(f"failed-{time}")
    if before.path.exists() or copies.is_accepted(folder, inode):
        check_quiet()
        with loss.replacing(folder, time, undo=True):
            _set_aside(folder, failed)
            if before.path.exists():
                before.path.rename(folder.path)
        with tree.opened(folder.path.parent, tree.FOLDER) as handle:
            os.fsync(handle)
    return _kept(failed)


def _set_aside(folder: Folder, place: Folder) -> None:
    if os.path.lexists(folder.path):
        if os.path.lexists(place.path):  # a rename would replace an empty folder
            raise OSError(f"{place.app} exists already")
        folder.path.rename(place.path)


def _kept(former: Folder) -> Json:
    return {"kept": former.label if former.path.exists() else ""}
