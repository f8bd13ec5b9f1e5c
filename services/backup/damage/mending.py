"""Make one repository consistent again. Each step is safe to repeat, and raises BackupError or OSError."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from services.backup import removals, restic_locks, store
from services.backup.archive import places
from services.backup.damage import files, record
from services.backup.damage.copies import Copies
from services.backup.damage.salvage import Salvage, listed, pack_path
from services.backup.parts import Say
from services.backup.settings import Settings
from utopia_lib.backups.catalogue import STREAM, Catalogue
from utopia_lib.backups.errors import DamagedError, WrongPasswordError
from utopia_lib.backups.restic import Restic
from utopia_lib.backups.states import time_of

_WAIT_SECONDS = 600.0  # for readers, and for a base of the archive
_PROGRESS_FILES = 200
_WITHOUT_KEY = {
    record.MAIN: "check the password; put `config` and `keys` back from your own copy, or set a new destination",
    record.WAL: "move the folder `wal` out of the destination, then run the same command again",
}


class Mending:
    """The steps, in their order. It reads without a cache, which would hide damage."""

    def __init__(self, settings: Settings, restic: Restic, say: Say) -> None:
        self._settings, self._restic, self._say = settings, replace(restic, cache=None, observer=None), say
        self._records, self._place = store.records(settings), record.place_of(restic)
        self._files, self._copies = files.of(restic.access), Copies(self._records, self._restic)
        self._lock = store.USE if self._place == record.MAIN else places.RECENT

    def open(self) -> None:
        """Put back the config and the keys."""
        for path, exists in self._copies.broken_keys().items():
            self._replace(path, exists=exists)
        try:
            listed(self._restic, "keys")
        except (DamagedError, WrongPasswordError) as error:
            raise type(error)(str(error), _WITHOUT_KEY[self._place]) from error

    def mend_files(self) -> None:
        """Read every file, and replace the damaged ones by what is left. Then restic stores lost data again."""
        with store.lock(self._settings, self._lock, shared=True):
            damaged = list(self._damaged_files())
        with self._alone() as restic:
            Salvage(restic).packs([path for path in damaged if path.startswith("data/")])
            for path in damaged:
                self._replace(path, exists=True)
            for snapshot in self._copies.snapshots().difference(listed(restic, "snapshots")):
                self._replace(f"snapshots/{snapshot}", exists=False)
            self._copies.drop_snapshots(self._copies.snapshots().difference(listed(restic, "snapshots")))
            restic.run("rebuild-index", "--quiet")
            lost, there = self._lost(), set(listed(restic, "snapshots"))
            with record.changing(self._records) as damage:  # what is readable again may stand in for a gap
                damage.lost = [each for each in damage.lost if each not in there]
            if lost:
                record.note(self._records, self._place, f"{restic.access.destination} has lost data", lost)

    def give_up(self, backup: str) -> None:
        """Set aside the snapshots that still lack data after the new `backup`: restic prunes nothing beside them."""
        with self._alone() as restic:
            if lost := self._lost():
                self._save_remains(Catalogue(restic), lost)
                restic.run("rebuild-index", "--quiet")
                self._copies.drop_snapshots(lost)
                for snapshot in lost:
                    self._replace(f"snapshots/{snapshot}", exists=True)
                restic.run("check", "--no-lock")
            catalogue = Catalogue(restic)
            names = {each.name for each in catalogue.entries()}
            with record.changing(self._records) as damage:
                for each in catalogue.snapshots:
                    if each.name not in names or "remains" in catalogue.tags[each.snapshot]:
                        damage.spared.setdefault(each.snapshot, backup)

    def _save_remains(self, catalogue: Catalogue, lost: Sequence[str]) -> None:
        if foreign := [each[:8] for each in lost if "utopia" not in catalogue.tags[each]]:
            text = f"snapshots of another program lack data: {' '.join(foreign)}"
            raise DamagedError(text, "remove them with `restic forget`, then run the same command again")
        removals.give_up(self._settings, catalogue, lost)
        salvage, blobs = Salvage(catalogue.restic), set(listed(catalogue.restic, "blobs"))
        for entry in (each for each in catalogue.snapshots if each.snapshot in lost):
            if entry.role == STREAM:
                salvage.remains(entry.snapshot, blobs)
            elif (copy := self._records / "manifests" / entry.snapshot).exists():
                catalogue.restic.store_whole(copy.read_bytes(), entry.tags(), time_of(entry.name))

    def _damaged_files(self) -> Iterator[str]:
        paths = [f"{kind}/{each}" for kind in ("snapshots", "index") for each in listed(self._restic, kind)]
        paths += map(pack_path, listed(self._restic, "packs"))
        where = self._restic.access.destination
        for number, (path, content) in enumerate(zip(paths, self._files.read(paths), strict=True)):
            if number % _PROGRESS_FILES == 0:
                self._say(f"reading {where}: file {number + 1} of {len(paths)}")
            if not files.is_intact(path, content):
                record.note(self._records, self._place, f"the data at {where} is damaged ({path} has changed)")
                yield path

    def _lost(self) -> list[str]:
        """Return the snapshots that need a blob which the index lacks. A failed download does not count."""
        with self._restic.start("check", "--no-lock", "--quiet") as run:
            try:
                run.finish()
            except DamagedError:
                pattern = r"error for tree (\w{8}):\n.*(?:not found in (?:index|repository)|could not be found)"
                if not (trees := set(re.findall(pattern, "\n".join(run.messages)))):
                    raise
            else:
                return []
        snapshots = json.loads(self._restic.run("snapshots", "--json", "--no-lock")[0])
        return [each["id"] for each in snapshots if each["tree"][:8] in trees]

    def _replace(self, path: str, *, exists: bool) -> None:
        if exists:
            self._say(f"moving {path} to {self._restic.access.destination}/{files.ASIDE}")
            files.set_aside(self._files, path)
        if copy := self._copies.content(path):
            self._say(f"putting back {path} from its copy on the admin node")
            files.put(self._files, path, copy)

    @contextlib.contextmanager
    def _alone(self) -> Iterator[Restic]:
        with store.lock(self._settings, self._lock, seconds=_WAIT_SECONDS) as held:
            restic = replace(self._restic, locks=(held,))
            restic_locks.clear(self._settings, restic, alone=True)
            try:
                yield restic
            finally:
                store.note_change(self._settings)
