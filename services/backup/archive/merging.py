"""Move the recent batches to the backups, as few large ones. An interruption leaves both, which readers expect."""

from __future__ import annotations

import logging
import tempfile
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace

from services.backup import restic_locks, store
from services.backup.archive import expiry, places
from services.backup.archive.blocks import line
from services.backup.damage import record
from services.backup.settings import Settings
from utopia_lib.backups import batches as repository_batches
from utopia_lib.backups import chains
from utopia_lib.backups.batches import HEADER, Batch, Batches
from utopia_lib.backups.errors import BusyError, DamagedError
from utopia_lib.backups.restic import Restic

log = logging.getLogger(__name__)
MOST_BYTES, SMALL_BYTES = 256 << 20, 16 << 20


def merge(settings: Settings, writing: places.Places) -> set[str]:
    """Return the databases that need a base, because WAL after their last one is damaged. Raise BackupError."""
    damaged, staying = set(), set()
    with store.lock(settings, places.MERGE), store.writing(settings, log.info) as catalogue:
        if record.MAIN in store.damage(settings).found:  # the merged batch could reuse a lost file
            raise DamagedError("the destination is damaged")
        batches = Batches(catalogue, settings.lineage)
        for app, own in batches.of.items():
            found = [group for chain in chains.chains(own, ()) for group in groups(chain.batches)]
            for number, group in enumerate(found, 1):
                try:
                    _join(settings, catalogue.restic, batches, group)
                except DamagedError as error:
                    log.warning("the WAL of %s is not merged: %s", app, error)
                    staying |= {each for each in group if each.until > expiry.horizon(settings, time.time())}
                    damaged |= set() if any(later[0].marks for later in found[number:]) else {app}
        merged = [each for own in batches.of.values() for each in own if each.is_recent and each not in staying]
        _clean(settings, writing, merged)
    store.note_change(settings)
    return damaged


def groups(batches: Sequence[Batch]) -> Iterator[list[Batch]]:
    """Yield the batches that become one. Each base starts a group, so that the WAL before it can expire."""
    group: list[Batch] = []
    size = 0
    for batch in batches:
        is_final = any(not each.is_recent and each.bytes > SMALL_BYTES for each in (*group[-1:], batch))
        if group and (batch.marks or is_final or size + batch.bytes > MOST_BYTES):
            yield group
            group, size = [], 0
        group.append(batch)
        size += batch.bytes
    yield group


def _join(settings: Settings, restic: Restic, batches: Batches, group: Sequence[Batch]) -> None:
    if not any(each.is_recent for each in group):
        return
    with tempfile.TemporaryFile(dir=settings.folder) as file:
        file.write(HEADER)
        for entry, content in batches.entries(group):
            file.writelines((line(entry), content))
        repository_batches.store(
            restic, settings.lineage, replace(group[-1], first=group[0].first, marks=group[0].marks), file
        )


def _clean(settings: Settings, writing: places.Places, merged: Sequence[Batch]) -> None:
    try:
        with writing.cleaning() as recent:
            if merged:
                restic_locks.clear(settings, recent, alone=True)
                recent.forget([each.snapshot for each in merged])
                if record.WAL not in store.damage(settings).found:  # a repair may need what looks unused
                    recent.prune()
    except BusyError as error:
        log.info("the merged WAL is removed next time: %s", error)
