"""Follow one PostgreSQL: upload its spool, and take a base when its WAL continues none. Each has its own threads."""

from __future__ import annotations

import logging
import tempfile
import threading
import time
from collections import defaultdict
from dataclasses import dataclass, field
from http import HTTPStatus

from services.backup import store
from services.backup.archive import expiry, pulling, summaries
from services.backup.archive.index import Index
from services.backup.archive.places import Places
from services.backup.data import history, primaries
from services.backup.data.agents import AgentError, Agents, Json
from services.backup.data.applications import Application
from services.backup.settings import Settings
from utopia_lib.backups.batches import HEADER, Batch
from utopia_lib.backups.errors import BackupError, PartError
from utopia_lib.backups.states import time_of

log = logging.getLogger(__name__)
VISIT_SECONDS, RETRY_SECONDS = 60.0, 15.0
IDLE_SECONDS = 600.0  # between the batches that only say that nothing has changed
BASE_SECONDS = 90000.0  # the age at which a base is renewed. Over a day, so that it does not meet a daily backup
_LONGEST_PAUSE = 900.0
_VISITS_ON_A_HOST, _BASES_ON_A_HOST = 6, 2  # the connections that a backup of the platform leaves


def _limits(count: int) -> dict[str, threading.Semaphore]:
    return defaultdict(lambda: threading.Semaphore(count))


@dataclass(frozen=True, slots=True)
class Shared:
    """What all followers use."""

    settings: Settings
    index: Index
    places: Places
    visits: dict[str, threading.Semaphore] = field(default_factory=lambda: _limits(_VISITS_ON_A_HOST))
    bases: dict[str, threading.Semaphore] = field(default_factory=lambda: _limits(_BASES_ON_A_HOST))


class Follower:
    """Other threads set `app`, and `damaged`: the time at which stored WAL after the newest base was unreadable."""

    def __init__(self, shared: Shared, app: Application) -> None:
        self._shared, self.app, self.damaged = shared, app, 0.0
        self._wake, self._is_stopped = threading.Event(), False
        self._waiting: list[threading.Event] = []
        self._idle: list[Batch] = []  # at most one, which is not stored yet
        self._source = app  # as at the last visit: of a pair, its primary
        self._base = _Base(shared, self._wake)
        self.thread = threading.Thread(target=self._run, name=f"archive-{app.id}", daemon=True)

    def hurry(self) -> threading.Event:
        """Visit the database now. The event is set when the destination has all that there is, or after a failure."""
        self._waiting.append(done := threading.Event())
        self._wake.set()
        return done

    def stop(self) -> None:
        """End after one more visit, which gets the last WAL of a removed database."""
        self._is_stopped = True
        self.hurry()

    def _run(self) -> None:
        is_last = False
        while not is_last:
            self._wake.clear()
            waiting = [self._waiting.pop() for _ in range(len(self._waiting))]
            began, is_last, is_settled = time.monotonic(), self._is_stopped, False
            try:
                is_settled = self._round(is_urgent=bool(waiting))
            except Exception:  # the thread must go on; the lag raises the alert
                log.exception("the archive of %s has failed", self.app.id)
            for each in waiting:
                each.set()
            if not is_last:
                self._wake.wait((VISIT_SECONDS if is_settled else RETRY_SECONDS) - (time.monotonic() - began))

    def _round(self, *, is_urgent: bool) -> bool:
        """Return whether the next visit can wait for the usual time."""
        try:
            store.require_writer(self._shared.settings)
            try:
                spool = self._drain(self._primary())
            except PartError:
                self._store_idle()  # the host may never answer again
                raise
            last = self._last()
            if is_urgent or (last and time.time() - last.until >= IDLE_SECONDS):
                self._store_idle()
            found = self._judge(spool)
        except (BackupError, OSError) as error:
            log.warning("the WAL of %s is not archived: %s", self.app.id, error)
            found = {"problem": str(error), **self._state_after(error)}
        self._note(**found)
        return found.get("state") != summaries.WAITING and not found["problem"]

    def _state_after(self, error: Exception) -> Json:
        if isinstance(error, AgentError) and error.status == HTTPStatus.BAD_REQUEST:  # an agent of an older release
            return {"state": summaries.OLD}
        if not self.app.instances:
            return {"state": summaries.STOPPED}
        was_stopped = summaries.one(self._shared.settings, self.app.id, time.time())["state"] == summaries.STOPPED
        return {"state": summaries.WAITING} if was_stopped else {}

    def _primary(self) -> Application:
        """Return the member to visit. After a switch, first get the last WAL of the one before it, if that answers."""
        before, self._source = self._source, primaries.located(Agents(self._shared.settings), self.app)
        if before.folder != self._source.folder and any(x.folder == before.folder for x in self.app.members):
            try:
                self._drain(before, flushes=False)
            except AgentError as error:
                log.warning("the last WAL of the former primary of %s is not archived: %s", self.app.id, error)
        return self._source

    def _drain(self, app: Application, *, flushes: bool = True) -> Json:
        """Upload until the spool is empty, and return its state. The next visit confirms the last batch."""
        shared, agents, flushed = self._shared, Agents(self._shared.settings), -float("inf")
        skipped = ""
        while True:
            before = self._last(*self._idle)
            if flush := flushes and time.monotonic() - flushed >= VISIT_SECONDS:
                flushed = time.monotonic()
            # A file, so that a slow host holds up no upload of another database.
            with tempfile.TemporaryFile(dir=shared.settings.folder) as file:
                with shared.visits[app.host]:
                    spool = pulling.visit(agents, app, skipped or (before.tail if before else ""), file, flush=flush)
                batch, skipped = pulling.batch_of(app.id, spool, before), ""
                if app.member and batch and before and _is_overtaken(batch, before, spool):
                    skipped = batch.tail  # the next visit deletes them
                    continue
                if batch and spool["entries"]:
                    if before and batch.line != before.line:
                        self._store_idle()
                    shared.index.add(shared.places.upload(batch, file))
                    self._idle = []
                elif batch:
                    self._idle = [batch]
            if not spool["more"] or self._is_stopped:
                return spool
            self._note(**({"gap_at": time.time()} if spool.get("gap") else {}))

    def _judge(self, spool: Json) -> Json:
        """Return the changes of the summary, and start a base if one is needed."""
        if not self.app.instances:
            return {"state": summaries.STOPPED, "problem": ""}
        if spool["lost"]:
            return {"state": summaries.WAITING, "problem": "its data folder was lost"}
        if not spool["spool"]:
            return {"state": summaries.OLD, "problem": ""} if self._source.serving else {"problem": "it does not run"}
        is_taking = self._base.is_running  # before the index is read, which has the base when that thread ends
        chains = self._shared.index.chains(self.app.id)
        taken = max((time_of(each.backup) for chain in chains[-1:] for each in chain.bases), default=0)
        is_continued = spool["open"] and taken > self.damaged
        has_hole = len(chains) > 1 and chains[-2].batches[0].line == chains[-1].batches[0].line
        has_gap = spool["gap"] or (has_hole and not taken) or 0 < taken <= self.damaged
        is_due = not is_continued or time.time() - taken > BASE_SECONDS
        if is_due and spool["answers"] and not (is_taking or self._is_stopped):
            self._base.start(self._source, after_gap=has_gap)
        problem = self._base.problem if is_due else ""
        return {
            "state": summaries.ARCHIVING if is_continued else summaries.WAITING,
            "problem": problem if spool["answers"] else "the server does not hand over its newest WAL",
            **({"gap_at": time.time()} if has_gap else {}),
        }

    def _last(self, *more: Batch) -> Batch | None:
        chains = self._shared.index.chains(self.app.id, more)
        return chains[-1].batches[-1] if chains else None

    def _store_idle(self) -> None:
        for batch in self._idle:
            with tempfile.TemporaryFile() as file:
                file.write(HEADER)
                self._shared.index.add(self._shared.places.upload(batch, file))
        self._idle = []

    def _note(self, **changes: object) -> None:
        index, app = self._shared.index, self.app.id
        if not self._is_stopped:
            saved = summaries.of_saved(index.chains(app, self._idle), index.streams(app))
            summaries.note(self._shared.settings, app, time.time(), **saved, **changes)


def _is_overtaken(batch: Batch, before: Batch, spool: Json) -> bool:
    """Return whether a member has kept these entries from an earlier time as the primary. They are not the newest."""
    return batch.line != before.line and all(each["time"] < before.line / 1000 for each in spool["entries"])


class _Base:
    """Takes bases beside the uploads. The pause between two grows while they fail, or while gaps return."""

    def __init__(self, shared: Shared, done: threading.Event) -> None:
        self._shared, self._done = shared, done
        self._ended, self._pause = -float("inf"), 0.0
        self.is_running, self.problem = False, ""

    def start(self, app: Application, *, after_gap: bool) -> None:
        rested = time.monotonic() - self._ended
        is_repeated = (after_gap or self.problem) and rested < 2 * _LONGEST_PAUSE
        pause = min(2 * self._pause, _LONGEST_PAUSE) if is_repeated else RETRY_SECONDS
        if rested >= pause:
            self.is_running, self._pause = True, pause
            threading.Thread(target=self._take, args=(app,), name=f"archive-base-{app.id}", daemon=True).start()

    def _take(self, app: Application) -> None:
        shared, error = self._shared, "the backup service has a defect; its journal has the details"
        try:
            with shared.bases[app.host]:
                error = history.add(shared.settings, app.id, expiry.BY, log.debug).get("error", "")
            shared.index.refresh()
        except (BackupError, OSError) as failure:
            error = str(failure)
        finally:
            log.info("base for the archive of %s: %s", app.id, error or "taken")
            self.problem = error and f"no base was taken: {error}"
            self._ended, self.is_running = time.monotonic(), False
            self._done.set()
