"""Keep copies of the files of the host's owner, before states replace or edit them."""

import filecmp
import itertools
import os
import re
import shutil
from pathlib import Path
from urllib.parse import quote

UNITS = Path("/etc/systemd/system")
ACCOUNTS = (Path("/etc/passwd"), Path("/etc/group"))
SET_UP = Path("/etc/systemd/journald.conf.d/60-utopia.conf")  # every release writes it, on every host
_OURS = b"managed by Salt"
_NO_TEXT = re.compile(rb"[\x00-\x08\x0e-\x1a\x1c-\x1f]")


def kept(name, shared):
    """Copy into the folder `name` what the entries `shared` of base/shared.yaml list. This is never a change."""
    ret = {"name": name, "result": True, "changes": {}}
    if __opts__["test"]:
        return {**ret, "comment": "nothing is copied in a dry run"}
    store = Path(name)
    try:
        store.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        store.mkdir(mode=0o700, exist_ok=True)  # they may have the owner's passwords
        _note_accounts(store)
        for entry in shared:
            for file in _due(store, entry):
                _copy(file, _place(store, file))
    except OSError as error:
        return {**ret, "result": False, "comment": f"nothing is replaced without a copy: {error}"}
    return {**ret, "comment": "the owner's files are copied"}


def _note_accounts(store):
    """Note the owner's users and groups, so that `bootstrap uninstall` leaves them. Only the first run knows them."""
    note = store / ".accounts"
    if not (note.exists() or SET_UP.exists()):
        lines = [line for file in ACCOUNTS for line in file.read_text(encoding="utf-8", errors="replace").splitlines()]
        note.write_text("".join(f"{line.partition(':')[0]}\n" for line in lines), encoding="utf-8")
        _sync(note)


def _due(store, entry):
    """Yield the files to copy. Once we write into a folder, it has our secrets. So only the first run copies it."""
    replaced = [*map(Path, entry.get("replaced", ())), *(UNITS / f"{unit}.service" for unit in entry.get("units", ()))]
    shared = [path for path in (*entry.get("merged", ()), entry.get("folder")) if path]
    seen = store / ".seen"
    before = seen.read_text(encoding="utf-8", errors="replace").splitlines() if seen.exists() else []
    new = [path for path in shared if path not in before]
    files = [file for file in replaced if not (_taken(store, file).exists() and _is_damaged(file))]
    for path in map(Path, new):
        inside = [] if _taken(store, path).exists() else [path, *path.rglob("*")]
        if not any(map(_is_ours, inside)):
            files += inside
    yield from (file for file in files if file.is_file() and not _is_ours(file))
    if marks := [mark for path in (*replaced, *shared) if not (mark := _taken(store, path)).exists()]:
        for mark in marks:
            mark.mkdir(parents=True, exist_ok=True)
        _sync(marks[0].parent)
        _sync(store)
    if new:
        seen.write_text("".join(f"{path}\n" for path in (*before, *new)), encoding="utf-8")


def _taken(store, path):
    """Return the mark of a path that states may have written. It is a folder: what damages a file damages `.seen`."""
    return store / ".taken" / quote(str(path), safe="")


def _is_damaged(file):
    """Return whether a file has lost our first line: it is cut within that line, or is no text."""
    content = file.read_bytes() if file.is_file() else b""
    return (b"# " + _OURS).startswith(content) or bool(_NO_TEXT.search(content))


def _is_ours(file):
    if not file.is_file():
        return False
    with file.open("rb") as content:
        return _OURS in content.read(200)


def _place(store, file):
    return store / file.relative_to("/")


def _copy(file, first):
    """Copy to `first`. Other contents go to FIRST.1 and so on, so that no copy is ever lost."""
    for number in itertools.count():
        copy = Path(f"{first}.{number}") if number else first
        if not copy.exists():
            copy.parent.mkdir(parents=True, exist_ok=True)
            draft = Path(shutil.copy2(file, f"{copy}.partial"))
            os.chown(draft, file.stat().st_uid, file.stat().st_gid)
            _sync(draft)  # the next state replaces the owner's file
            draft.replace(copy)
            _sync(copy.parent)
            return
        if filecmp.cmp(file, copy, shallow=False):
            return


def _sync(path):
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
