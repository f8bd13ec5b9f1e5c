"""Search the destination for damage. Findings go to the record; other failures raise BackupError."""

from __future__ import annotations

import contextlib
import logging
from dataclasses import replace

from services.backup import store
from services.backup.archive import places
from services.backup.damage import record
from services.backup.damage.copies import Copies
from services.backup.settings import Settings
from utopia_lib.backups import batches
from utopia_lib.backups.catalogue import Catalogue
from utopia_lib.backups.errors import BackupError, DamagedError, NoRepositoryError, WrongPasswordError

log = logging.getLogger(__name__)


def quickly(settings: Settings) -> None:
    """Compare the names and sizes of the backups' files with the cached index."""
    with contextlib.suppress(DamagedError), store.reading(settings) as catalogue:
        catalogue.restic.run("check", "--no-lock", "--with-cache")


def check(settings: Settings, share: str = "") -> None:
    """Read the metadata of both repositories. With a `share` such as 3/32, also that data and all recent WAL."""
    records = store.records(settings)
    with contextlib.suppress(DamagedError), store.reading(settings) as catalogue:
        _check(settings, catalogue, share)
    with contextlib.suppress(DamagedError), places.steady(settings):
        recent = batches.recent(store.restic(settings))
        try:
            with contextlib.suppress(NoRepositoryError):  # the first batch creates it
                _check(settings, Catalogue(recent), share and "1/1")
        except WrongPasswordError:
            record.note(records, record.WAL, f"{recent.access.destination} has no key that opens it")


def _check(settings: Settings, catalogue: Catalogue, share: str) -> None:
    copies = Copies(store.records(settings), catalogue.restic)
    own = {snapshot for snapshot, tags in catalogue.tags.items() if tags.get("lineage") == settings.lineage}
    copies.keep_snapshots(own - copies.snapshots())  # of an older release, or of a former admin node
    try:
        copies.keep_keys()
    except (BackupError, OSError) as error:  # backups do not depend on the copies
        log.warning("cannot copy the keys of %s: %s", catalogue.restic.access.destination, error)
    options = [f"--read-data-subset={share}"] if share else []
    replace(catalogue.restic, cache=None).run("check", "--no-lock", *options)
    if not store.damage(settings).found:
        copies.drop_earlier()
