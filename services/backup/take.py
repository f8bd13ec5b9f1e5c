"""Take a backup of the platform, or of one application's data."""

from __future__ import annotations

import time
from collections.abc import Callable, Generator, Iterator
from dataclasses import replace
from functools import partial

from services.backup import parts, retention, status, store
from services.backup.data import late
from services.backup.own import second_copy
from services.backup.parts import Part, Say, Source
from services.backup.settings import Keep, Settings
from services.backup.writer import Writer
from utopia_lib.backups.catalogue import DRAFT
from utopia_lib.backups.errors import BackupError, FullError, InvalidError, PartError
from utopia_lib.backups.manifest import PLATFORM, Manifest, Missing, is_name
from utopia_lib.model.names import is_label

DATA = "data"
_LOCK_SECONDS = 2.0  # the status holds the lock for a moment
_LEAST = Keep(last=1, daily=0, weekly=0, monthly=0, application=1)
_NOT_YET = Missing(DATA, "", "the backup has not finished this part")


def platform(settings: Settings, say: Say, *, by: str = "", named: Callable[[str], Part] = parts.named) -> Manifest:
    """Take a backup of all parts, then remove old ones. Raise BackupError. `named` returns a part."""
    store.require_writer(settings)
    failure = status.current(settings, time.time())["failure"]
    with store.lock(settings, store.TAKE, seconds=_LOCK_SECONDS):
        status.note_start(settings)
        try:
            if failure:
                _tidy(partial(retention.leftovers, settings, say, prune=failure["kind"] == FullError.kind), say)
            backup = _all_parts(settings, say, by, named)
        except BackupError as error:
            status.note_end(settings, error)
            if isinstance(error, FullError) and settings.is_own:
                _tidy(partial(_make_room, settings, say), say)
            raise
        except Exception as error:
            status.note_end(settings, BackupError(f"{type(error).__name__}: {error}"))
            raise
        status.note_newest(settings, backup)
        status.note_end(settings, None)
        removed, problem = _tidy(partial(retention.after_platform, settings, backup.name, say), say)
        status.note_retention(settings, removed, problem)
        if settings.is_own and settings.copy_on:
            say(f"copying the backups to {settings.copy_on}")
            second_copy.update(settings, tidy=not problem)
    return backup


def application(settings: Settings, source: Source, say: Say, *, by: str = "", spares: str = "") -> Manifest:
    """Take a backup of the data of one application, whose TEAM/NAME is the source's key. Raise BackupError.

    `spares`: the backup that is restored next. Retention leaves it for a day.
    """
    team, _, name = source.key.partition("/")
    if not (is_label(team) and is_label(name)):
        raise InvalidError(f"expected TEAM/NAME, found {source.key!r}")
    if spares and not is_name(spares):
        raise InvalidError(f"expected the name of a backup, found {spares!r}")
    with store.writing(settings, say) as catalogue:
        writer = Writer(settings, catalogue, say, application=source.key, spares=spares)
        writer.add(DATA, source)
        backup = writer.commit((), by)
    _tidy(partial(retention.after_application, settings, backup.name, say), say)
    if settings.is_own and (problem := second_copy.update(settings)):
        say(problem)
    return backup


def _make_room(settings: Settings, say: Say) -> list[str]:
    """Free what a failed backup has written, so that the archive goes on. Give up the oldest backups for the next."""
    with store.reading(settings) as catalogue:
        entries = catalogue.entries(kind=PLATFORM, lineage=settings.lineage)
    newest, drafts = entries[-1].name if entries else "", {each.name for each in entries if each.role == DRAFT}
    for keep in (replace(settings.keep, weekly=0, monthly=0), _LEAST):
        if removed := set(retention.after_platform(replace(settings, keep=keep), newest, say)) - drafts:
            status.note_bound(settings)
            return sorted(removed)
    return []


def _all_parts(settings: Settings, say: Say, by: str, named: Callable[[str], Part]) -> Manifest:
    with store.writing(settings, say) as catalogue:
        writer = Writer(settings, catalogue, say)
        say(f"taking backup {writer.name}")
        missing: list[Missing] = []
        for name in parts.configured(settings):
            if name == DATA:  # from here on, the platform can be restored, however long a team's command takes
                writer.commit([*missing, _NOT_YET], by, DRAFT)
            missing += _one_part(writer, name, named(name).save(settings, say), say)
            if name == DATA:
                missing += _one_part(writer, name, late.save(settings, writer.contents, missing), say)
                writer.contents.folders |= late.given_up(settings, writer.contents, missing, named("zookeeper"), say)
        return writer.commit(missing, by)


def _one_part(writer: Writer, name: str, found: Iterator[Source | Missing], say: Say) -> list[Missing]:
    """Store the streams of a part, and return its gaps. Raise PartError if an essential part has one."""
    missing: list[Missing] = []

    def note(key: str, error: Exception, facts: dict[str, object]) -> None:
        if name in parts.ESSENTIAL:
            raise PartError(f"no backup was taken: {name}: {error}", getattr(error, "next_step", "")) from error
        missing.append(Missing(name, key, str(error), facts))
        say(f"missing: {missing[-1]}")

    try:
        while True:
            try:
                item = next(found, None)
            except (PartError, OSError) as error:
                note("", error, {})
                return missing
            if item is None:
                return missing
            if isinstance(item, Missing):
                note(item.key, PartError(item.reason), item.facts)
                continue
            try:
                writer.add(name, item)
            except PartError as error:
                note(item.key, error, dict(item.facts))
    finally:
        if isinstance(found, Generator):
            found.close()


def _tidy(work: Callable[[], list[str]], say: Say) -> tuple[list[str], str]:
    """Return the backups that `work` removed, or why it failed. That fails no backup, and the next one tries again."""
    try:
        return work(), ""
    except BackupError as error:
        say(f"old snapshots stay for now, and a later backup removes them: {error}")
        return [], f"old snapshots stay for now: {error}; {error.next_step}"
