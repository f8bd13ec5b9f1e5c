"""Inspect the parts of a `data` folder. No link is followed, and the work does not grow with the number of files."""

from __future__ import annotations

import errno
import os
import re
import stat
from collections.abc import Generator, Iterable
from contextlib import closing, suppress
from itertools import islice
from pathlib import Path

from services.agent.data import database_files, layout, tree
from services.agent.data.folders import Folder

_MOST_NAMES, _DEEPEST, _LAST_BYTES = 1000, 8, 200
_DATABASE_DEPTH = 4  # enough for PostgreSQL's 18/docker/PG_VERSION in a parent folder
_SERVER = re.compile(r"[0-9].*_.*")  # VERSION_TIME, as in services/database/README.md
_NO_FOLDER = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP)


def parts(folder: Folder) -> dict[str, Path]:
    """Return the parts that exist, by name. Raise OSError."""
    top = folder.path.resolve()  # only an operator can put a link here
    if not layout.is_divided(folder):
        return {layout.ORIGINAL: top} if top.is_dir() else {}
    paths = (top / name for name in names(top) if name == layout.ORIGINAL or name.startswith("+"))
    return {path.name: path for path in paths if not path.is_symlink() and path.is_dir()}


def has_data(part: Path, *, database: bool) -> bool:
    """Return whether a part has data. Of a database, only the files that its server uses count. Raise OSError."""
    found = names(part)
    if not database or len(found) == _MOST_NAMES:
        return bool(found)
    if used := _in_use(part):
        found = ["0_recovering", used]  # in this order: a recovery renames the first to the second
    return has_files(part / name for name in found if _SERVER.fullmatch(name))


def has_files(folders: Iterable[Path]) -> bool:
    """Return whether anything but empty folders is below these. Raise OSError."""
    with closing(_entries(folders)) as entries:
        return any(is_data or count == _MOST_NAMES for count, is_data in enumerate(entries))


def has_database(part: Path) -> bool:
    """Return whether one of the first names near the top is the file of a database. Raise OSError."""
    paths: list[tuple[str, ...]] = [(name,) for name in names(part)]
    for path in paths:  # it grows, so the upper levels come first
        if database_files.is_database(path):
            return True
        if len(path) < _DATABASE_DEPTH and len(paths) < _MOST_NAMES:
            paths += [(*path, name) for name in names(part.joinpath(*path))]
    return False


def _in_use(part: Path) -> str:
    """Return the last folder in a database's file `history`, or "" if that cannot be read."""
    flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY
    with suppress(OSError), tree.opened(part, tree.FOLDER) as top:
        status = os.stat("history", dir_fd=top, follow_symlinks=False)
        if stat.S_ISREG(status.st_mode):
            with tree.opened("history", flags, top) as file:
                end = os.pread(file, _LAST_BYTES, max(0, os.fstat(file).st_size - _LAST_BYTES))
            if last := re.search(rb"(?m)^([0-9][0-9.]*_[\w-]+)\n\Z", end):
                return last[1].decode()
    return ""


def _entries(folders: Iterable[str | Path], parent: int | None = None, depth: int = 0) -> Generator[bool, None, None]:
    """Yield for each entry below these folders whether it counts as data. Raise OSError."""
    for folder in folders:
        try:
            with tree.opened(folder, tree.FOLDER, parent) as handle, os.scandir(handle) as found:
                for each in found:
                    yield depth == _DEEPEST or not each.is_dir(follow_symlinks=False)
                    yield from _entries([each.name], handle, depth + 1)
        except OSError as error:
            if error.errno not in _NO_FOLDER:
                raise


def names(path: Path) -> list[str]:
    """Return the first names in a folder, without the one that each new file system has. Raise OSError."""
    try:
        with tree.opened(path, tree.FOLDER) as handle, os.scandir(handle) as found:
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
