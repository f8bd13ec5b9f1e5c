"""Keep the records of removed people, tokens and passwords at the destination, for loads of ZooKeeper.

Each snapshot has a JSON list of them, and the tags `utopia=removals`, `env`, `lineage` and `until`, the time of its
newest record. No manifest names these snapshots, because they are newer than the backups that need them.

The admin node has a copy, for a repair while the destination is away. Its record LOST marks where it starts.
"""

from __future__ import annotations

import json
import logging
import math
import time
from collections.abc import Collection, Iterable
from dataclasses import asdict

from services.backup import store
from services.backup.settings import Settings
from utopia_lib.backups.catalogue import Catalogue
from utopia_lib.backups.errors import BackupError, DamagedError
from utopia_lib.backups.restic import FILE, Restic
from utopia_lib.base import atomic
from utopia_lib.service.accounts.removals import LOST, Removal
from utopia_lib.service.settings import SettingsError
from utopia_lib.service.zookeeper.documents import record

log = logging.getLogger(__name__)

ROLE, LOCK = "removals", "removals.lock"
MARGIN_SECONDS = 86400  # the clocks of the consoles and of the admin node may differ
_WAIT_SECONDS = 4.0
_COPY = "removals.json"


def add(settings: Settings, records: Collection[Removal]) -> None:
    """Store records, also during a backup or a restore. Raise BackupError."""
    with store.lock(settings, LOCK, seconds=_WAIT_SECONDS):
        _write_copy(settings, {*_copy(settings), *records})
        if store.had_repository(settings):
            with store.adding(settings) as restic:
                _store(settings, restic, records)
        else:
            with store.writing(settings, log.info) as catalogue:
                _store(settings, catalogue.restic, records)


def after(settings: Settings, catalogue: Catalogue, taken: float, lineage: str) -> tuple[Removal, ...]:
    """Return the records that a state of this time and lineage may lack. Raise BackupError."""
    start, found = taken - MARGIN_SECONDS, []
    for snapshot, until in _snapshots(catalogue, {lineage, settings.lineage}).items():
        try:
            found += _read(catalogue, snapshot) if until > start else []
        except DamagedError as error:  # the restore must go on, and locks the logins instead
            log.warning("records of removals are lost: %s", error)
            found.append(Removal(LOST, until))
    return _later(found, taken)


def known_after(settings: Settings, taken: float) -> tuple[Removal, ...]:
    """Return the records that a state of this time may lack, also while the destination is away."""
    found = _later(_copy(settings), taken)
    try:
        with store.reading(settings) as catalogue:
            stored = after(settings, catalogue, taken, settings.lineage)
            return (*stored, *(each for each in found if each.path != LOST or catalogue.unreadable))
    except (BackupError, OSError) as error:
        log.warning("using this node's copy of the removals: %s", error)
        return found


def merge(settings: Settings, catalogue: Catalogue, oldest: float) -> None:
    """Leave one snapshot, with the records that the backup of the time `oldest` may lack. Raise BackupError."""
    snapshots = list(_snapshots(catalogue, {settings.lineage}))
    found = [each for snapshot in snapshots for each in _read(catalogue, snapshot)]
    own = [each for each in _copy(settings) if each.path != LOST]  # ZooKeeper may have lost one that still waited
    needed = {each for each in (*found, *own) if each.at > oldest - MARGIN_SECONDS}
    _write_copy(settings, {*needed, Removal(LOST, oldest - MARGIN_SECONDS)})
    if len(snapshots) > 1 or needed != set(found):
        if needed:
            _store(settings, catalogue.restic, needed)
        catalogue.restic.forget(snapshots)


def note_absence(settings: Settings) -> None:
    """Record that the copy may lack what another service has stored until now."""
    with store.lock(settings, LOCK):
        _write_copy(settings, {*_copy(settings), Removal(LOST, time.time())})


def give_up(settings: Settings, catalogue: Catalogue, lost: Collection[str]) -> None:
    """Store that the records in these snapshots are lost, before a repair sets them aside."""
    for snapshot, until in _snapshots(catalogue, {settings.lineage}).items():
        if snapshot in lost:
            _store(settings, catalogue.restic, [Removal(LOST, until)])


def _later(records: Iterable[Removal], taken: float) -> tuple[Removal, ...]:
    return tuple(each for each in records if each.at > (taken if each.path == LOST else taken - MARGIN_SECONDS))


def _copy(settings: Settings) -> set[Removal]:
    try:
        return {record(Removal, each) for each in json.loads((store.records(settings) / _COPY).read_bytes())}
    except (OSError, ValueError, SettingsError):  # as on a new admin node, until its first backup
        return {Removal(LOST, time.time())}


def _write_copy(settings: Settings, records: Iterable[Removal]) -> None:
    path = store.records(settings) / _COPY
    try:
        atomic.write(path, json.dumps([asdict(each) for each in records]))
    except OSError as error:  # the destination must still get them, and an incomplete copy must not count
        log.warning("cannot write %s: %s", path, error)
        path.unlink(missing_ok=True)


def _snapshots(catalogue: Catalogue, lineages: Collection[str]) -> dict[str, int]:
    """Return snapshot -> the time of its newest record."""
    return {
        snapshot: int(tags["until"])
        for snapshot, tags in catalogue.tags.items()
        if tags.get("utopia") == ROLE and tags.get("lineage") in lineages
    }


def _read(catalogue: Catalogue, snapshot: str) -> list[Removal]:
    content = catalogue.restic.run("dump", "--no-lock", snapshot, f"/{FILE}")[0]
    return [record(Removal, each) for each in json.loads(content)]


def _store(settings: Settings, restic: Restic, records: Iterable[Removal]) -> None:
    ordered = sorted(records, key=lambda each: each.at)
    until = math.ceil(ordered[-1].at)
    tags = [f"utopia={ROLE}", f"env={settings.environment}", f"lineage={settings.lineage}", f"until={until}"]
    restic.store_whole(json.dumps([asdict(each) for each in ordered]).encode(), tags, until)
