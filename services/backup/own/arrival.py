"""Bring the backups to the place that the settings name, before anything reads it or starts a new repository there.

Files are copied as they are. `restic copy` would give new ids to the snapshots, which the manifests name.
"""

from __future__ import annotations

import shutil
from dataclasses import replace
from pathlib import Path

from services.backup import restic_locks
from services.backup.damage import files
from services.backup.own import places
from services.backup.parts import Say
from services.backup.settings import Settings
from utopia_lib.backups import own_backups
from utopia_lib.backups.destination import Access
from utopia_lib.backups.errors import BackupError, NoRepositoryError, WrongPasswordError
from utopia_lib.backups.own_backups import CONFIG
from utopia_lib.backups.restic import Restic
from utopia_lib.base import atomic

_SMALL = ("keys", "index", "snapshots")
_HANDED = "own-backups-handed"
_EVERY = 100  # files between two lines of progress


def is_due(settings: Settings) -> bool:
    """Return whether `arrive` has work."""
    if settings.is_own:
        return not (places.exists(settings) and _knows_password(settings))
    return places.exists(settings) and not stay(settings)


def stay(settings: Settings) -> bool:
    """Return whether earlier backups stay on this node, because the destination had others."""
    mark = _mark(settings)
    return places.exists(settings) and mark.exists() and mark.read_text() == settings.destination


def handed(settings: Settings) -> str:
    """Return the identity of the repository that a destination has got from this node, or ""."""
    mark = Path(settings.folder, _HANDED)
    return mark.read_text() if mark.exists() else ""


def arrive(settings: Settings, say: Say) -> None:
    """Fetch the agent's copy to a new admin node, or hand all backups to a new destination. Raise BackupError."""
    try:
        if settings.is_own and not places.exists(settings) and settings.copy_on:
            _fetch(settings, say)
        _follow_password(settings)
        if not settings.is_own and places.exists(settings):
            _hand_over(settings, say)
    except OSError as error:
        raise BackupError(f"cannot copy the backups to {settings.destination}: {error}") from error


def _fetch(settings: Settings, say: Say) -> None:
    here, there = places.local(settings), places.OnAgent(settings, settings.copy_on)
    if CONFIG in (wanted := there.files()):
        have = here.files()
        missing = [name for name in wanted if have.get(name) != wanted[name]]
        for number, name in enumerate(missing):
            if not number % _EVERY:
                say(f"fetching the backups from {settings.copy_on}: file {number + 1} of {len(missing)}")
            here.write(name, there.read(name))


def _follow_password(settings: Settings) -> None:
    """Let the given password open our folder. Operators replace the generated one when they name a destination."""
    given = Access(settings.own_folder, settings.password_file)
    given.check()
    if places.exists(settings) and not _knows_password(settings):
        try:
            Restic(given).run("cat", "--no-lock", "--quiet", CONFIG)
        except WrongPasswordError:
            if not _former(settings).exists():
                raise
            former = Restic(replace(given, password_file=str(_former(settings))))
            restic_locks.clear(settings, former)
            former.run("key", "passwd", f"--new-password-file={settings.password_file}")
    atomic.write(_former(settings), Path(settings.password_file).read_bytes())


def _hand_over(settings: Settings, say: Say) -> None:
    """Each file is read back, and `config` is the last. So a destination with our `config` has all of them."""
    here, there = places.local(settings), files.of(settings.access)
    ours = here.files()
    if not _make_way(settings, there, set(ours)):
        say(f"{settings.destination} has other backups, so the earlier ones stay in {settings.own_folder}")
        atomic.write(_mark(settings), settings.destination)
        return
    if CONFIG not in there.names(""):
        folders = {name.rpartition("/")[0] for name in ours} - {"", "wal"}
        copied = {f"{folder}/{name}" for folder in folders for name in there.names(folder)}
        for number, name in enumerate(ours):
            if not number % _EVERY:
                say(f"copying the backups to {settings.destination}: file {number + 1} of {len(ours)}")
            content = here.read(name)
            own_backups.check(name, content)
            if name not in copied or list(there.read([name])) != [content]:
                files.put(there, name, content)
    atomic.write(Path(settings.folder, _HANDED), ours[CONFIG])
    here.remove(CONFIG)
    for each in here.folder.iterdir():
        shutil.rmtree(each) if each.is_dir() else each.unlink()
    _former(settings).unlink()


def _make_way(settings: Settings, there: files.Files, ours: set[str]) -> bool:
    """Return whether the destination has nothing but our files, after restic has created its folders or its bucket."""
    restic = Restic(settings.access)
    try:
        restic.run("cat", "--no-lock", "--quiet", CONFIG)
    except NoRepositoryError:
        if _has_files(settings, there):  # of an interrupted copy, or of a repository that has lost its `config`
            return {f"{folder}/{name}" for folder in _SMALL for name in _whole(there, folder)} <= ours
        restic.create()
    if list(there.read([CONFIG])) == [places.local(settings).read(CONFIG)]:
        return True
    if there.names("snapshots") or there.names("index"):
        return False
    for name in (*(f"keys/{key}" for key in there.names("keys")), CONFIG):  # of an empty repository
        there.remove(name)
    return True


def _has_files(settings: Settings, there: files.Files) -> bool:
    try:
        return any(there.names(folder) for folder in _SMALL)
    except BackupError:
        if not settings.destination.startswith("s3:"):
            raise
        return False  # the bucket may be missing. `restic init` creates it, and refuses one with keys


def _whole(there: files.Files, folder: str) -> list[str]:
    return [name for name in there.names(folder) if name.isalnum()]  # an interrupted upload leaves a draft


def _knows_password(settings: Settings) -> bool:
    former, given = _former(settings), Path(settings.password_file)
    return former.exists() and given.exists() and former.read_bytes() == given.read_bytes()


def _former(settings: Settings) -> Path:
    return Path(settings.folder, "own-password")


def _mark(settings: Settings) -> Path:
    return Path(settings.folder, "own-backups-stay")
