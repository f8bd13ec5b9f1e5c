"""Open the two repositories of the archive. At most one of them is pruned at a time, so an upload never waits."""

from __future__ import annotations

import contextlib
import logging
import threading
from collections.abc import Iterator
from dataclasses import replace
from typing import IO

from services.backup import store
from services.backup.damage.copies import Copies
from services.backup.settings import Settings
from utopia_lib.backups import batches
from utopia_lib.backups.batches import Batch, Batches
from utopia_lib.backups.catalogue import Catalogue
from utopia_lib.backups.errors import BackupError, NoRepositoryError, UnreachableError
from utopia_lib.backups.restic import Restic

log = logging.getLogger(__name__)
BASES, MERGE, RECENT = "bases.lock", "merge.lock", "recent.lock"
UPLOADS_AT_ONCE = 4
_WAIT_SECONDS = 30.0


def steady(settings: Settings) -> contextlib.AbstractContextManager[int]:
    """Keep the recent batches in their place. Take this before the backups are listed."""
    return store.lock(settings, RECENT, shared=True)


@contextlib.contextmanager
def reading(settings: Settings) -> Iterator[tuple[Catalogue, Batches]]:
    """Give the backups and the batches; none is removed meanwhile. Raise BackupError."""
    with steady(settings), store.reading(settings) as catalogue:
        yield catalogue, Batches(catalogue, settings.lineage)


class Places:
    """The writing side, for the threads of one service. Methods raise BackupError."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._uploads, self._creating = threading.Semaphore(UPLOADS_AT_ONCE), threading.Lock()
        self._is_cleaning = False
        self._known: tuple[str, Restic] | None = None

    def upload(self, batch: Batch, file: IO[bytes]) -> Batch:
        """Store a new batch."""
        settings = self._settings
        store.require_writer(settings)
        if not store.had_repository(settings):
            with store.writing(settings, log.info):  # creates it: a spool may wait from before a change of destination
                pass
        with self._uploads:
            try:
                if not self._is_cleaning:
                    return self._into_recent(batch, file)
            except (UnreachableError, NoRepositoryError):
                raise
            except BackupError as error:
                log.warning("the WAL of %s goes straight to the backups: %s", batch.application, error)
            with store.adding(settings) as restic:
                return batches.store(restic, settings.lineage, batch, file)

    @contextlib.contextmanager
    def cleaning(self) -> Iterator[Restic]:
        """Give the recent repository alone. Raise BusyError while a restore reads it."""
        with store.adding(self._settings):
            self._is_cleaning = True
            try:
                with store.lock(self._settings, RECENT, seconds=_WAIT_SECONDS) as held:
                    yield self._recent(held)
            finally:
                self._is_cleaning = False

    def _recent(self, held: int) -> Restic:
        """Return the recent repository. Its password costs a run of restic, so it is kept until backups change."""
        known, revision = self._known, store.revision(self._settings)
        if known is None or known[0] != revision:
            self._known = known = revision, batches.recent(store.restic(self._settings))
        return replace(known[1], locks=(held,))

    def _into_recent(self, batch: Batch, file: IO[bytes]) -> Batch:
        with store.lock(self._settings, RECENT, shared=True, seconds=0) as held:
            main = replace(store.restic(self._settings, held), observer=None)  # it may be pruned meanwhile
            with contextlib.suppress(NoRepositoryError):
                return batches.store(self._recent(held), self._settings.lineage, batch, file)
            with self._creating:
                self._known = None  # the main repository may be new too
                recent = self._recent(held)
                if not Batches(Catalogue(main), self._settings.lineage).has_recent:  # fails if no disk is mounted
                    recent.run("init")
                    copies = Copies(store.records(self._settings), recent)
                    copies.clear()
                    copies.keep_keys()
            return batches.store(recent, self._settings.lineage, batch, file)
