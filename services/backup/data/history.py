"""List, take and read the backups of one application's data. All functions raise BackupError."""

from __future__ import annotations

import threading
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime
from functools import partial

from services.backup import store, take
from services.backup.archive import expiry, places
from services.backup.damage import record
from services.backup.data.agents import BLOCK, Json
from services.backup.data.saving import PART
from services.backup.parts import Say, data
from services.backup.settings import Settings
from utopia_lib.backups.catalogue import Catalogue, Entry
from utopia_lib.backups.errors import DamagedError, NewerFormatError, NoRepositoryError, NoSuchBackupError
from utopia_lib.backups.manifest import PLATFORM, Manifest, Missing, Stream

_Judge = Callable[[list[str]], str]
_OF_DAMAGE: dict[str, Json] = {  # a `problem` prevents a restore, but a backup in doubt is worth a try
    record.DAMAGED: {"problem": "it is damaged at the destination", "output": []},
    record.UNCERTAIN: {"doubt": record.DOUBT},
}
_TAKING: set[str] = set()
_TURNS = threading.Condition()


def listed(settings: Settings, app: str) -> list[Json]:
    """Return the backups of TEAM/NAME, the newest first. One that has failed has a `problem` instead of data."""
    found: dict[str, Json] = {}
    try:
        with store.reading(settings) as catalogue:
            damage = store.damage(settings)
            for entry, backup in _backups(settings, catalogue, app):
                for each in _of_backup(entry, backup, app, partial(damage.of, there=catalogue.tags)):
                    found.setdefault(each["name"], each)  # the backup that took a stream comes first
    except NoRepositoryError:
        if store.had_repository(settings):
            raise
    return [found[name] for name in sorted(found, reverse=True)]


def add(settings: Settings, app: str, by: str, say: Say) -> Json:
    """Take a backup. Return {"result": its entry in the list}, or {"error", "output"} if it cannot be prepared."""
    store.require_writer(settings)
    with _turn(app, say):
        source = data.of_application(settings, app, say)
        if isinstance(source, Missing):
            return {"error": source.reason, "output": source.facts["output"]}
        with store.lock(settings, places.BASES, shared=True) if by == expiry.BY else nullcontext():
            backup = take.application(settings, source, say, by=by)
    return {"result": _of_stream(backup, backup.of(PART)[0], store.damage(settings).of)}


def content(settings: Settings, app: str, name: str) -> Generator[bytes, None, None]:
    """Yield the stream of the backup with this name in the list."""
    with store.reading(settings) as catalogue:
        backups = (backup for _, backup in _backups(settings, catalogue, app) if isinstance(backup, Manifest))
        streams = (each for backup in backups for each in backup.of(PART) if (each.key, each.backup) == (app, name))
        if (stream := next(streams, None)) is None:
            raise NoSuchBackupError(f"there is no backup {name} with data of {app}")
        with catalogue.open(stream) as file:
            yield from iter(partial(file.read, BLOCK), b"")


@contextmanager
def _turn(app: str, say: Say) -> Iterator[None]:
    """Keep a developer's backup and a base of the archive apart. The agent would let one wait for only a minute."""
    with _TURNS:
        if app in _TAKING:
            say(f"waiting for another backup of {app}")
        _TURNS.wait_for(lambda: app not in _TAKING)
        _TAKING.add(app)
    try:
        yield
    finally:
        with _TURNS:
            _TAKING.remove(app)
            _TURNS.notify_all()


def _backups(settings: Settings, catalogue: Catalogue, app: str) -> Iterator[tuple[Entry, Manifest | str]]:
    """Yield each backup that may have the application, the oldest first: its manifest, or why that is unreadable."""
    for entry in catalogue.entries(lineage=settings.lineage):
        if entry.application in ("", app):
            try:
                yield entry, catalogue.manifest(entry)
            except (DamagedError, NewerFormatError) as error:
                yield entry, str(error)


def _of_backup(entry: Entry, backup: Manifest | str, app: str, judge: _Judge) -> Iterator[Json]:
    own = {"name": entry.name, "at": _time(entry.name), "kind": entry.kind}
    if isinstance(backup, str):
        yield {**own, "problem": backup, "output": []}
        return
    stream = next((each for each in backup.of(PART) if each.key == app), None)
    if stream is not None:
        yield _of_stream(backup, stream, judge)
    gaps = {gap.key: gap for gap in backup.missing if gap.part == PART}
    if gap := gaps.get(app, gaps.get("") if stream and stream.backup != backup.name else None):
        yield {**own, "problem": gap.reason, "output": gap.facts.get("output", [])}


def _of_stream(backup: Manifest, stream: Stream, judge: _Judge) -> Json:
    """A stream that stands in for a gap keeps its own name and time, also when its first backup is gone."""
    is_own = stream.backup == backup.name
    return {
        "name": stream.backup,
        "at": _time(stream.backup),
        "kind": backup.kind if is_own else PLATFORM,
        "by": backup.by if is_own else "",
        "bytes": stream.bytes,
        "sha256": stream.sha256,
        **{key: stream.facts[key] for key in ("host", "command", "changed")},
        **{key: stream.facts[key] for key in ("paths", "database", "torn") if key in stream.facts},
        **_OF_DAMAGE.get(judge([stream.snapshot]), {}),
    }


def _time(name: str) -> float:
    return datetime.strptime(name, "%Y%m%d-%H%M%S").replace(tzinfo=UTC).timestamp()
