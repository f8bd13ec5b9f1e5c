"""Remove old backups, and the snapshots that no backup names. Only those of the environment's own lineage."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable

from services.backup import removals, status, store
from services.backup.archive import places
from services.backup.archive.expiry import Expiry
from services.backup.damage import checking, record
from services.backup.parts import Say
from services.backup.settings import Keep, Settings
from utopia_lib.backups.catalogue import DRAFT, MANIFEST, STREAM, Catalogue, Entry
from utopia_lib.backups.errors import DamagedError, InvalidError, NewerFormatError
from utopia_lib.backups.manifest import APPLICATION, PLATFORM, Manifest, name_at
from utopia_lib.backups.states import time_of

_SPARED_SECONDS = 86400  # for the restore that follows a safety backup, and for repeating it
_WAIT_SECONDS = 2.0  # for somebody who lists the backups
_BASE_SECONDS = 600.0  # for a base of the archive or a read of the destination, which no operator can foresee
_PERIODS = {"last": "%Y%m%d-%H%M%S", "daily": "%Y%m%d", "weekly": "%G%V", "monthly": "%Y%m"}


def after_platform(settings: Settings, taken: str, say: Say) -> list[str]:
    """Apply the whole policy after the backup `taken`, and free the space."""
    say("checking that the destination has all files")
    checking.check(settings)
    _refuse_damage(settings)
    with (
        store.lock(settings, places.BASES, seconds=_BASE_SECONDS),
        store.lock(settings, places.MERGE),
        store.lock(settings, removals.LOCK),
        store.removing(settings, _WAIT_SECONDS) as catalogue,
    ):
        archive = Expiry(settings, catalogue)
        kept = {*_of_platform(settings, catalogue), *_of_applications(settings, catalogue, archive), taken}
        return _keep(settings, catalogue, kept, say, prune=True, archive=archive)


def after_application(settings: Settings, taken: str, say: Say) -> list[str]:
    """Apply the limit for applications. The next backup of the platform frees the space."""
    checking.quickly(settings)
    _refuse_damage(settings)
    with store.removing(settings, _WAIT_SECONDS) as catalogue:
        platform = (each.name for each in catalogue.entries(kind=PLATFORM))
        kept = {*platform, *_of_applications(settings, catalogue, Expiry(settings, catalogue)), taken}
        return _keep(settings, catalogue, kept, say, prune=False)


def leftovers(settings: Settings, say: Say, *, prune: bool) -> list[str]:
    """Remove what failed runs have left, and no backup. Without `prune`, the next run reuses their data."""
    _refuse_damage(settings)
    with store.removing(settings, _WAIT_SECONDS) as catalogue:
        return _keep(settings, catalogue, {each.name for each in catalogue.entries()}, say, prune=prune)


def remove(settings: Settings, name: str, say: Say) -> None:
    """Remove one backup. Its streams stay as long as they stand in for gaps of later backups."""
    with (
        store.lock(settings, places.BASES, seconds=_BASE_SECONDS),
        store.removing(settings, _WAIT_SECONDS) as catalogue,
    ):
        catalogue.find(name, lineage=settings.lineage)
        archive = Expiry(settings, catalogue)
        if apps := archive.only_base_of(name):
            raise InvalidError(
                f"backup {name} stays: without it, the newest state of {', '.join(apps)} cannot be recovered",
                "remove another backup, or take a new one first",
            )
        kept = {each.name for each in catalogue.entries()} - {name}
        _keep(settings, catalogue, kept, say, prune=True, archive=archive)
        status.refresh(settings, catalogue.again())


def kept_by(keep: Keep, names: Iterable[str]) -> set[str]:
    """Return the newest backup of each of the last periods that have one, as restic's --keep does. Days are UTC."""
    taken = {name: time.strptime(name, _PERIODS["last"]) for name in sorted(names)}
    kept: set[str] = set()
    for key, period in _PERIODS.items():
        newest = {time.strftime(period, moment): name for name, moment in taken.items()}
        kept.update(sorted(newest.values(), reverse=True)[: getattr(keep, key)])
    return kept


def _refuse_damage(settings: Settings) -> None:
    """Raise DamagedError until a repair: the oldest backup may be the only one that restores."""
    if text := store.damage(settings).found.get(record.MAIN):
        raise DamagedError(f"nothing is removed, because {text}")


def _of_platform(settings: Settings, catalogue: Catalogue) -> set[str]:
    """Return the backups that the policy keeps. Whole ones also count alone, so that no other pushes one out.

    A draft does not count, so killed runs push out nothing.
    """
    ended = [each for each in catalogue.entries(kind=PLATFORM, lineage=settings.lineage) if each.role == MANIFEST]
    whole = kept_by(settings.keep, (each.name for each in ended if _is_whole(catalogue, each)))
    return whole | kept_by(settings.keep, (each.name for each in ended)) | _last_without_gap(catalogue, ended)


def _is_whole(catalogue: Catalogue, entry: Entry) -> bool:
    try:
        backup = catalogue.manifest(entry)
    except (DamagedError, NewerFormatError):  # `_keep` reports it, unless it has expired
        return False
    return not backup.missing and all(each.snapshot in catalogue.tags for each in backup.streams)


def _last_without_gap(catalogue: Catalogue, entries: list[Entry]) -> set[str]:
    """Return, for each part with a gap that no stream stands in for, the newest backup without such a gap."""
    found: set[str] = set()
    wanted: set[str] | None = None
    for entry in reversed(entries):
        backup = _readable(catalogue, entry)
        there = {(stream.part, key) for stream in backup.streams for key in (stream.key, "")}
        gaps = {gap.part for gap in backup.missing if (gap.part, gap.key) not in there}
        if wanted is not None and wanted - gaps:
            found.add(entry.name)
        wanted = gaps if wanted is None else wanted & gaps
        if not wanted:
            break
    return found


def _of_applications(settings: Settings, catalogue: Catalogue, archive: Expiry) -> set[str]:
    """Return the newest backups of each application, those that are being restored, and the archive's bases."""
    by_application: dict[str, list[Entry]] = {}
    for entry in catalogue.entries(kind=APPLICATION, lineage=settings.lineage):
        if entry.name not in archive.own:  # these push out none that a developer took
            by_application.setdefault(entry.application, []).append(entry)
    kept = [entry for entries in by_application.values() for entry in entries[-settings.keep.application :]]
    recent = name_at(time.time() - _SPARED_SECONDS)
    return {each.name for each in kept} | {each.spares for each in kept if each.name >= recent} | archive.bases()


def _readable(catalogue: Catalogue, entry: Entry) -> Manifest:
    try:
        return catalogue.manifest(entry)
    except (DamagedError, NewerFormatError) as error:
        raise type(error)(
            f"nothing is removed, because backup {entry.name} may need it: {error}",
            f"if that backup is not needed: utopia-backup remove {entry.name}",
        ) from None


def _keep(
    settings: Settings,
    catalogue: Catalogue,
    names: Collection[str],
    say: Say,
    *,
    prune: bool,
    archive: Expiry | None = None,
) -> list[str]:
    """Remove all of our snapshots that the backups with these names do not need. Return the removed backups."""
    if catalogue.unreadable:
        raise DamagedError(f"nothing is removed, because a snapshot is damaged: {catalogue.unreadable[0]}")
    entries = catalogue.entries(lineage=settings.lineage)
    needed = {each.snapshot for each in entries if each.name in names}
    needed |= {one.snapshot for each in entries if each.name in names for one in _readable(catalogue, each).streams}
    oldest = min((each.name for each in entries if each.name in names and each.kind == PLATFORM), default="")
    needed |= {snapshot for snapshot, repaired in store.damage(settings).spared.items() if oldest <= repaired}
    others = [each for each in catalogue.snapshots if each.lineage == settings.lineage and each.snapshot not in needed]
    if expired := [each.name for each in entries if each.name not in names]:
        say(f"removing backup {', '.join(expired)}")
    # In this order, an interruption leaves no backup without its streams, and brings no draft back.
    for role in (DRAFT, MANIFEST, STREAM):
        catalogue.restic.forget([each.snapshot for each in others if each.role == role])
    if archive:
        catalogue.restic.forget(list(archive.expired(needed)))
    store.note_change(settings)
    listed = {each.snapshot for each in catalogue.snapshots} - {each.snapshot for each in others}
    store.keep_manifests(settings, listed)
    if (
        prune and oldest and record.MAIN not in store.damage(settings).found
    ):  # `remove` must work beside damaged records
        removals.merge(settings, catalogue, time_of(oldest))
    if prune:
        say("freeing the space that no backup needs")
        catalogue.restic.prune()
    return expired
