"""Keep several folders of `data` in the one folder of an application, so that moves and backups need not know them.

A divided folder has the file MARK, the subfolder ORIGINAL with all that it had before, and a subfolder for each other
path. It stays divided, and no container gets it whole: a link in the place of a subfolder would lead to the host.
MARK contains the path of ORIGINAL, so each copy of the folder knows where its parts belong.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from pathlib import Path

from services.agent.data import tree
from services.agent.data.folders import Folder

MARK, ORIGINAL = ".utopia-folders", "original"
_LONGEST_PATH = 4096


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


def align(folder: Folder, paths: Sequence[str], original: str) -> None:
    """Give the name ORIGINAL to the subfolder for `original`: a restored folder may have another. Raise OSError.

    If neither path has another use, `data` was renamed, and the files follow. The next start finishes a crashed one.
    """
    first, wanted, recorded = folder.path / ORIGINAL, _named(folder, original), _recorded(folder)
    if recorded != original:
        if os.path.lexists(first) and (recorded in paths or os.path.lexists(wanted)):
            if not recorded:
                raise OSError(f"{folder.path / MARK} lacks the path of {first}; an operator must write it there")
            first.rename(_named(folder, recorded))
            _sync(folder.path)
        _record(folder, original)
    if os.path.lexists(wanted) and not os.path.lexists(first):
        wanted.rename(first)
        _sync(folder.path)


def _named(folder: Folder, path: str) -> Path:
    return folder.path / path.replace("/", "+")


def _recorded(folder: Folder) -> str:
    """Return the path in MARK, if it has one. A container may have created this name before the division."""
    mark = folder.path / MARK
    if mark.is_symlink() or not mark.is_file() or mark.stat().st_size > _LONGEST_PATH:
        return ""
    text = os.fsdecode(mark.read_bytes()).removesuffix("\n")
    return text if text.startswith("/") and "\0" not in text else ""


def _record(folder: Folder, original: str) -> None:
    draft = folder.path / f"{MARK}.new"
    draft.unlink(missing_ok=True)
    with draft.open("xb", buffering=0) as file:
        file.write(os.fsencode(f"{original}\n"))
        os.fsync(file.fileno())
    draft.rename(folder.path / MARK)
    _sync(folder.path)


def part(folder: Folder, path: str, original: str, fill: Callable[[Path], None]) -> Path:
    """Return the subfolder for an absolute path of the container. `fill` writes a new one. Raise OSError."""
    found = folder.path / ORIGINAL if path == original else _named(folder, path)
    folder.create(fill, found)
    if found.is_symlink() or not found.is_dir():
        raise OSError(f"{found} is not a folder")
    return found


def _draft(folder: Folder) -> Path:
    """Return a place that no cleanup deletes."""
    return folder.beside("dividing").path


def _sync(path: Path) -> None:
    with tree.opened(path, tree.FOLDER) as handle:
        os.fsync(handle)
