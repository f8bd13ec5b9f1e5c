"""Remember what the destination has, so that an upload needs no listing."""

from __future__ import annotations

import threading
import time
from collections.abc import Sequence

from services.backup import lease, store
from services.backup.archive import places
from services.backup.settings import Settings
from utopia_lib.backups import chains as repository_chains
from utopia_lib.backups import states
from utopia_lib.backups.batches import Batch, Batches
from utopia_lib.backups.errors import NoRepositoryError
from utopia_lib.backups.manifest import Stream

_STANDBY_SECONDS = 10  # for which a listing counts, while the other service changes the destination


class Index:
    """Safe for threads. It is empty until `is_known`."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._lock, self._listing = threading.Lock(), threading.Lock()
        self._batches: dict[str, list[Batch]] = {}
        self._streams: dict[str, list[Stream]] = {}
        self._added: list[Batch] = []  # since the last listing began
        self._revision = ""
        self.is_known = False

    def refresh(self) -> None:
        """List the destination if backups have changed. That does not wait for a prune. Raise BackupError."""
        settings = self._settings
        with self._listing:
            revision = store.revision(settings) if lease.term(settings) else str(time.monotonic() // _STANDBY_SECONDS)
            if self.is_known and revision == self._revision:
                return
            with self._lock:
                self._added = []
            try:
                with places.steady(settings):
                    catalogue = store.glance(settings)
                    batches = Batches(catalogue, settings.lineage).of
                streams = states.streams(catalogue, settings.lineage)
            except NoRepositoryError:
                if store.had_repository(settings):
                    raise
                batches, streams = {}, {}
            lost = set(store.damage(settings).lost)
            batches = {app: [each for each in own if each.snapshot not in lost] for app, own in batches.items()}
            streams = {app: [each for each in own if each.snapshot not in lost] for app, own in streams.items()}
            with self._lock:
                for each in self._added:
                    batches.setdefault(each.application, []).append(each)
                self._batches, self._streams, self._revision, self.is_known = batches, streams, revision, True

    def add(self, batch: Batch) -> None:
        """Note a batch that is stored."""
        with self._lock:
            self._added.append(batch)
            self._batches.setdefault(batch.application, []).append(batch)

    def streams(self, app: str) -> list[Stream]:
        """Return the saved folders of TEAM/NAME."""
        return self._streams.get(app, [])

    def chains(self, app: str, more: Sequence[Batch] = ()) -> list[repository_chains.Chain]:
        """Return the chains of TEAM/NAME, as they are with `more` batches."""
        with self._lock:
            batches, streams = [*self._batches.get(app, ()), *more], self.streams(app)
        return repository_chains.chains(batches, streams)

    def has_batches(self) -> bool:
        """Return whether any database has an archive."""
        return bool(self._batches)
