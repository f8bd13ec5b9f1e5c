"""Open the destination, with the locks that keep its users on this node apart.

Readers and takes share it. Only the removal of snapshots needs it alone: streams that wait for their manifest look like
leftovers. The locks are flocks, so they end with the last process that has them.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import logging
import shutil
import time
import uuid
from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

from services.backup import earlier_boot, lease, restic_locks
from services.backup.damage import copies, files, record, witness
from services.backup.own import arrival, places
from services.backup.parts import Say
from services.backup.settings import Settings
from utopia_lib.backups.catalogue import Catalogue
from utopia_lib.backups.errors import BusyError, HeldError, NoRepositoryError
from utopia_lib.backups.restic import Restic
from utopia_lib.base import atomic

log = logging.getLogger(__name__)
TAKE, LOAD, USE, REPAIR, COPY = "take.lock", "load.lock", "use.lock", "repair.lock", "copy.lock"
_COPY_SECONDS = 60.0
_SEEN, _REVISION = "repository", "revision"


def records(settings: Settings) -> Path:
    """Return the folder for what we remember about this destination. Another destination starts afresh."""
    digest = hashlib.sha256(f"{settings.destination}\n{settings.lineage}".encode()).hexdigest()[:16]
    folder = _folder(settings) / f"destination-{digest}"
    (folder / "manifests").mkdir(parents=True, exist_ok=True)
    return folder


def is_held(settings: Settings) -> bool:
    """Return whether a restore is unfinished."""
    return Path(settings.folder, "hold").exists()


def set_hold(settings: Settings, *, is_wanted: bool) -> None:
    """Follow the admin node's hold."""
    if not is_wanted:
        Path(settings.folder, "hold").unlink(missing_ok=True)
    elif not is_held(settings):
        atomic.write(_folder(settings) / "hold", "")


def keep_manifests(settings: Settings, snapshots: Collection[str]) -> None:
    """Remove the copies of all other manifests."""
    for copy in (records(settings) / "manifests").iterdir():
        if copy.name not in snapshots:
            copy.unlink(missing_ok=True)


def had_repository(settings: Settings) -> bool:
    """Return whether we have ever seen a repository at this destination."""
    return (records(settings) / _SEEN).exists()


def note_change(settings: Settings) -> None:
    """Notify the running service that backups were added or removed."""
    atomic.write(records(settings) / _REVISION, uuid.uuid4().hex, durable=False)


def revision(settings: Settings) -> str:
    """Return a text that differs after each `note_change`."""
    with contextlib.suppress(FileNotFoundError):
        return (records(settings) / _REVISION).read_text(errors="replace")
    return ""


def require_writer(settings: Settings) -> None:
    """Raise HeldError during a restore. A backup of a half-restored platform would become the newest one.

    Raise StandbyError while the other service may write.
    """
    if is_held(settings):
        raise HeldError(f"a restore is unfinished ({settings.folder}/hold exists), so no backup is taken or removed")
    lease.require(settings)


@contextlib.contextmanager
def lock(settings: Settings, name: str, *, shared: bool = False, seconds: float | None = None) -> Iterator[int]:
    """Hold a lock, and give its file descriptor. Raise BusyError if it is not free within the `seconds`."""
    mode = fcntl.LOCK_SH if shared else fcntl.LOCK_EX
    deadline = time.monotonic() + (seconds or 0)
    with (_folder(settings) / name).open("a") as file:
        while True:
            try:
                fcntl.flock(file, mode if seconds is None else mode | fcntl.LOCK_NB)
                break
            except BlockingIOError:
                if time.monotonic() >= deadline:
                    if name == REPAIR:
                        raise BusyError("the destination is being repaired, or old backups are being removed") from None
                    work = {TAKE: "taken", LOAD: "loaded", COPY: "copied"}.get(name, "taken, read or removed")
                    raise BusyError(f"another backup is being {work}") from None
                time.sleep(0.05)
        yield file.fileno()


def is_taking(settings: Settings) -> bool:
    """Return whether a backup of the platform is being taken."""
    try:
        with lock(settings, TAKE, shared=True, seconds=0):
            return False
    except BusyError:
        return True


def settle(settings: Settings, say: Say) -> None:
    """Bring the backups of our own machines to the destination first. Raise BackupError, and BusyError meanwhile."""
    if arrival.is_due(settings):
        with lock(settings, COPY, seconds=_COPY_SECONDS):
            if arrival.is_due(settings):
                arrival.arrive(settings, say)


@contextlib.contextmanager
def reading(settings: Settings, *, cached: bool = True) -> Iterator[Catalogue]:
    """Give the backups; none is removed meanwhile. Raise BackupError. `cached`: use local copies of metadata."""
    settle(settings, log.info)
    with lock(settings, USE, shared=True):
        yield _catalogue(settings) if cached else Catalogue(replace(restic(settings), cache=None))


@contextlib.contextmanager
def writing(settings: Settings, say: Say) -> Iterator[Catalogue]:
    """Give the backups, for adding one. Create the repository if this destination never had one."""
    require_writer(settings)
    settle(settings, say)
    with lock(settings, USE, shared=True) as held:
        with lock(settings, "create.lock"):
            catalogue = _existing_or_new(settings, held, say)
        restic_locks.clear(settings, catalogue.restic)
        yield catalogue


@contextlib.contextmanager
def removing(settings: Settings, seconds: float) -> Iterator[Catalogue]:
    """Give the backups, for removing snapshots. Raise BusyError if others use them for longer than the `seconds`."""
    require_writer(settings)
    with lock(settings, REPAIR, shared=True, seconds=0), lock(settings, USE, seconds=seconds) as held:
        catalogue = _catalogue(settings, held)
        restic_locks.clear(settings, catalogue.restic, alone=True)
        yield catalogue


@contextlib.contextmanager
def adding(settings: Settings) -> Iterator[Restic]:
    """Give restic, for a snapshot that needs no listing. Raise BusyError during a removal."""
    with lock(settings, USE, shared=True, seconds=0) as held:
        yield restic(settings, held)


def glance(settings: Settings) -> Catalogue:
    """Return the backups without waiting for a removal. So some of them may be gone soon, which is no damage."""
    catalogue = Catalogue(replace(restic(settings), observer=None), records(settings) / "manifests")
    _note_repository(settings)
    return catalogue


def restic(settings: Settings, *locks: int) -> Restic:
    """Return restic with our cache. It writes, and records the damage that it meets, only during the present term."""
    folder, term = records(settings), lease.term(settings)
    observer = witness.Witness(folder, partial(note_change, settings), lambda: lease.term(settings) == term != "")
    fence = partial(lease.require, settings, term) if settings.peer else None
    cache = earlier_boot.cache(folder / "restic-cache")
    return Restic(settings.access, cache, locks, observer, places.bound(settings), fence)


def clean_cache(settings: Settings) -> None:
    """Remove the cached files that are damaged. restic 0.14 would use them even after a repair."""
    for file in records(settings).glob(f"restic-cache/*/*/*/??/{'?' * 64}"):
        with contextlib.suppress(FileNotFoundError):  # restic tidies its cache too
            if not files.is_intact(file.name, file.read_bytes()):
                file.unlink()


def damage(settings: Settings) -> record.Damage:
    """Return the known damage of the destination."""
    return record.read(records(settings))


def _existing_or_new(settings: Settings, held: int, say: Say) -> Catalogue:
    try:
        catalogue = _catalogue(settings, held)
    except NoRepositoryError:
        if had_repository(settings):  # a disk that is not mounted leaves an empty folder
            raise NoRepositoryError(
                f"the backups at {settings.destination} are gone",
                f"mount their disk; to start there without them, remove {records(settings) / _SEEN} on this node",
            ) from None
        say(f"creating the repository at {settings.destination}")
        Restic(settings.access, locks=(held,)).create()
        (records(settings) / record.FILE).unlink(missing_ok=True)  # of a former repository, like the copies
        with contextlib.suppress(FileNotFoundError):
            shutil.rmtree(records(settings) / copies.FOLDER)
        catalogue = _catalogue(settings, held)
    return catalogue


def _catalogue(settings: Settings, *locks: int) -> Catalogue:
    folder = records(settings)
    catalogue = Catalogue(restic(settings, *locks), folder / "manifests")
    _note_repository(settings)
    return catalogue


def _note_repository(settings: Settings) -> None:
    if not had_repository(settings):
        atomic.write(records(settings) / _SEEN, f"{settings.destination}\n")


def _folder(settings: Settings) -> Path:
    folder = Path(settings.folder)
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    return folder
