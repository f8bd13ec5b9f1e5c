"""Repair a destination, and take a backup that stores lost data again."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from typing import Any

from services.backup import commands, status, store
from services.backup.damage import record
from services.backup.damage.mending import Mending
from services.backup.parts import Say
from services.backup.settings import Settings
from utopia_lib.backups import batches
from utopia_lib.backups.errors import NoRepositoryError
from utopia_lib.backups.manifest import Manifest


def repair(settings: Settings, say: Say, take: Callable[[], Manifest]) -> dict[str, Any]:
    """Return the list of backups afterwards. Raise BackupError or OSError; the same command then continues."""
    store.require_writer(settings)
    with store.lock(settings, store.REPAIR, seconds=0):
        repositories = [Mending(settings, store.restic(settings), say)]
        repositories[0].open()
        recent = Mending(settings, batches.recent(store.restic(settings)), say)
        with contextlib.suppress(NoRepositoryError):  # the first batch creates it
            recent.open()
            repositories.append(recent)
        for each in repositories:
            each.mend_files()
        store.clean_cache(settings)
        backup = take()  # before anything is given up: it also heals older backups with the same data
        for each in repositories:
            each.give_up(backup.name)
        with record.changing(store.records(settings)) as damage:
            damage.found, damage.lost, damage.proven = {}, [], []
        store.note_change(settings)
        status.note_retention(settings, [], "")
        status.note_merge(settings, "")
        commands.verify(settings, backup.name, [each.part for each in backup.streams], say)
    return commands.listing(settings)
