"""Inspect the parts of a `data` folder. No link is followed, and the work does not grow with the number of files."""

from __future__ import annotations

import errno
import os
import re
from itertools import islice
from pathlib import Path

from . import data_layout, data_tree
from .data_folders import Folder

_MOST_NAMES = 1000
_SERVER = re.compile(r"[0-9].*_.*")  # VERSION_TIME, as in utopia/databases/README.md
_NO_FOLDER = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP)


def parts(folder: Folder) -> dict[str, Path]:
    """Return the parts that exist, by name. Raise OSError."""
    top = folder.path.resolve()  # only an operator can put a link here
    if not data_layout.is_divided(folder):
        return {data_layout.ORIGINAL: top} if top.is_dir() else {}
    paths = (top / name for name in names(top) if name == data_layout.ORIGINAL or name.startswith("+"))
    return {path.name: path for path in paths if not path.is_symlink() and path.is_dir()}


def has_data(part: Path, *, database: bool) -> bool:
    """Return whether a part has data. A database's locks and unfinished work are none. Raise OSError."""
    found = names(part)
    if not database or len(found) == _MOST_NAMES:
        return bool(found)
    return any(names(part / name) for name in found if _SERVER.fullmatch(name))


def names(path: Path) -> list[str]:
    """Return the first names in a folder, without the one that each new file system has. Raise OSError."""
    try:
        with data_tree.opened(path, data_tree.FOLDER) as handle, os.scandir(handle) as found:
            return list(islice((each.name for each in found if each.name != "lost+found"), _MOST_NAMES))
    except OSError as error:
        if error.errno not in _NO_FOLDER:
            raise
        return []


def has_attribute(path: Path, name: str) -> bool:
    """Return whether the path exists with this extended attribute. Raise OSError."""
    try:
        return name in os.listxattr(path, follow_symlinks=False)
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.ENOTSUP):
            raise
        return False
