"""Keep several folders of `data` in the one folder of an application, so that moves and backups need not know them.

A divided folder has the file MARK, the subfolder ORIGINAL with all that it had before, and a subfolder for each other
path. It stays divided, and no container gets it whole: a link in the place of a subfolder would lead to the host.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

from . import data_tree
from .data_folders import Folder

MARK, ORIGINAL = ".utopia-folders", "original"


def is_divided(folder: Folder) -> bool:
    """Return whether the folder has a subfolder for each path."""
    return os.path.lexists(folder.path / MARK)


def divide(folder: Folder) -> None:
    """Make the folder, if it exists, the subfolder ORIGINAL. A running container keeps its files. Raise OSError."""
    draft = _draft(folder)
    folder.root.mkdir(mode=0o700, exist_ok=True)
    draft.mkdir(parents=True, exist_ok=True)
    (draft / MARK).touch()
    _sync(draft)
    if os.path.lexists(folder.path):
        folder.path.rename(draft / ORIGINAL)
    resume(folder)


def resume(folder: Folder) -> None:
    """Finish a division that stopped between its two renames. Raise OSError."""
    if (_draft(folder) / MARK).exists() and not os.path.lexists(folder.path):
        _draft(folder).rename(folder.path)
        _sync(folder.path.parent)


def part(folder: Folder, path: str, original: str, fill: Callable[[Path], None]) -> Path:
    """Return the subfolder for an absolute path of the container. `fill` writes a new one. Raise OSError."""
    found = folder.path / (ORIGINAL if path == original else path.replace("/", "+"))
    folder.create(fill, found)
    if found.is_symlink() or not found.is_dir():
        raise OSError(f"{found} is not a folder")
    return found


def _draft(folder: Folder) -> Path:
    """Return a place that no cleanup deletes."""
    return folder.beside("dividing").path


def _sync(path: Path) -> None:
    with data_tree.opened(path, data_tree.FOLDER) as handle:
        os.fsync(handle)
