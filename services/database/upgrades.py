"""Remember in the file `upgrades` which folder belongs to each upgrade, and which folders have a converted copy.

The console gives each upgrade a mark, which later releases keep. So a known mark shows the undo of a rollback.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

from .archive.spool import sync
from .folders import Folders

_Record = dict[str, dict[str, str]]


def folder_of(folders: Folders, mark: str) -> Path | None:
    """Return the folder on which the server has last run with this mark, unless it is deleted."""
    name = _read(folders)["marks"].get(mark)
    return next((each for each in folders.kept() if each.name == name), None)


def note_use(folders: Folders, folder: Path, mark: str = "") -> None:
    """Record that a folder gets writes, which its converted copy lacks."""
    record = _read(folders)
    record["copies"].pop(folder.name, None)
    record["marks"] |= {mark: folder.name} if mark else {}
    _write(folders, record)


def note_copy(folders: Folders, old: Path, new: Path) -> None:
    """Record that `new` has all writes of `old`."""
    record = _read(folders)
    record["copies"][old.name] = new.name
    _write(folders, record)


def state(folders: Folders, folder: Path) -> str:
    """Return the words for `database list`."""
    history = folders.history()
    if folder in history[-1:]:
        return "in use"
    has_copy = _read(folders)["copies"].get(folder.name) in {each.name for each in folders.kept()}
    return "former" if has_copy or folder not in history else "former (set aside: it may have the ONLY copy of writes)"


def _read(folders: Folders) -> _Record:
    file = folders.root / "upgrades"
    try:
        found = json.loads(file.read_bytes()) if file.exists() else {}
        return {key: dict(found.get(key, {})) for key in ("marks", "copies")}
    except (ValueError, TypeError, AttributeError) as error:  # without it, the present data is converted
        print(f"warning: {file} is damaged, and is ignored: {error}", file=sys.stderr)
        return {"marks": {}, "copies": {}}


def _write(folders: Folders, record: _Record) -> None:
    if record == _read(folders):
        return
    draft = folders.root / "upgrades.new"
    try:
        draft.write_text(json.dumps(record), encoding="ascii")
        sync(draft)
        draft.replace(folders.root / "upgrades")
        sync(folders.root)
    except OSError as error:  # a full disk must not keep applications from their data
        print(f"warning: cannot record the folder of this upgrade: {error}", file=sys.stderr)
