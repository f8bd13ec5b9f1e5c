"""Keep a follower for each PostgreSQL that the scheduler has, and merge their batches."""

from __future__ import annotations

import contextlib
import logging
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from services.backup import status, store
from services.backup.archive import merging, summaries
from services.backup.archive.follower import Follower, Shared
from services.backup.archive.index import Index
from services.backup.archive.places import Places
from services.backup.data import applications
from services.backup.data.applications import Application
from services.backup.settings import Settings
from utopia_lib.backups.errors import BackupError

log = logging.getLogger(__name__)
LOOK_SECONDS, MERGE_SECONDS, HURRY_SECONDS = 10.0, 3600.0, 15.0


class Archiver:
    """While the scheduler does not answer, the followers go on with what it said last. It runs once."""

    def __init__(self, settings: Settings) -> None:
        self._settings, self._shared = settings, Shared(settings, Index(settings), Places(settings))
        self._followers: dict[str, Follower] = {}
        self._stop, self._has_databases, self._problem = threading.Event(), False, ""

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Work during the block. The end of the process ends an upload like a kill, which harms nothing."""
        if self._settings.scheduler and self._settings.agents:
            for work, seconds in ((self._look, LOOK_SECONDS), (self._list, 1.0), (self._merge_if_due, LOOK_SECONDS)):
                threading.Thread(target=self._repeat, args=(work, seconds), daemon=True).start()
        try:
            yield
        finally:
            self._stop.set()
            for each in list(self._followers.values()):
                each.stop()

    def saved(self, app: str) -> dict[str, Any]:
        """Return the part of a summary that describes the destination, even before a visit. Raise BackupError."""
        (index := self._shared.index).refresh()
        return summaries.of_saved(index.chains(app), index.streams(app))

    def hurry(self, app: str, second: int | None = None) -> None:
        """Try to get a database's WAL up to this time, or up to now, to the destination."""
        is_stored = second is not None and any(each.until >= second for each in self._shared.index.chains(app))
        if not is_stored and (follower := self._followers.get(app)):
            follower.hurry().wait(HURRY_SECONDS)

    def merge(self) -> None:
        """Merge now. Raise BackupError."""
        try:
            damaged = merging.merge(self._settings, self._shared.places)
        except (BackupError, OSError) as error:
            status.note_merge(self._settings, str(error))
            raise
        status.note_merge(self._settings, "")
        for app in damaged:
            if follower := self._followers.get(app):
                follower.damaged = time.time()

    def _repeat(self, work: Callable[[], None], seconds: float) -> None:
        pause = 0.0
        while not self._stop.wait(pause):
            pause = max(seconds, LOOK_SECONDS)
            try:
                if not store.is_held(self._settings):
                    work()
                    pause = seconds
            except (BackupError, OSError) as error:
                log.warning("the archive: %s", error)
            except Exception:  # the thread must go on
                log.exception("the archive has failed")

    def _list(self) -> None:
        try:
            if self._has_databases:
                self._shared.index.refresh()
        except (BackupError, OSError) as error:
            self._problem = str(error)
            raise

    def _merge_if_due(self) -> None:
        last = store.records(self._settings) / "merged"  # a file, so that restarts do not put it off
        if not last.exists():
            last.touch()
        if self._shared.index.has_batches() and abs(time.time() - last.stat().st_mtime) >= MERGE_SECONDS:
            last.touch()
            self.merge()

    def _look(self) -> None:
        settings, index = self._settings, self._shared.index
        apps = {each.id: each for each in applications.databases(settings)}
        followed = {name for name, each in apps.items() if each.database.startswith("postgres:")}
        self._has_databases |= bool(apps)
        for name in self._followers.keys() - followed:
            self._followers.pop(name).stop()
        summaries.keep_only(settings, apps)
        for name, app in apps.items():
            if name in followed:
                self._follow(app)
            elif index.is_known:
                saved = summaries.of_saved([], index.streams(name))
                summaries.note(settings, name, time.time(), state=summaries.NONE, **saved)

    def _follow(self, app: Application) -> None:
        if follower := self._followers.get(app.id):
            if follower.app != app:  # after a restore, it needs a base at once
                follower.app = app
                follower.hurry()
            return
        state = summaries.one(self._settings, app.id, time.time())["state"]
        if state in (summaries.NONE, summaries.STOPPED):
            state = summaries.WAITING if app.instances else summaries.STOPPED
        problem = "" if self._shared.index.is_known else self._problem
        summaries.note(self._settings, app.id, time.time(), state=state, problem=problem)
        if self._shared.index.is_known and not self._stop.is_set():
            self._followers[app.id] = follower = Follower(self._shared, app)
            follower.thread.start()
