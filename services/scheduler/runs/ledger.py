"""Keep all runs, in memory and in the store.

A run has a node of its own until it ends. Then it moves into the history of its job, which is one node. So a new
leader reads one node per job, however many runs it had.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Protocol

from services.scheduler.definitions.run import FAILURES, SCHEDULED, History, Run, State
from services.scheduler.pace import Pace
from services.scheduler.storage import runs as stored
from services.scheduler.storage.writer import FencedError

KEPT = 20  # ended runs of each kind in a history; skipped times are a kind of their own
KEPT_ARGS = 1_000  # characters of the arguments of an ended run


class Store(Protocol):
    """Stores runs."""

    async def save_runs(self, histories: Mapping[str, bytes | None], runs: Mapping[str, bytes | None]) -> None:
        """Write nodes by name, the histories first. None deletes a node."""


class Ledger:
    """Changes are in memory at once. `run()` writes them until it is cancelled, and raises the store's errors."""

    def __init__(self, store: Store, runs: Iterable[Run] = (), histories: Iterable[History] = ()) -> None:
        self._store = store
        self._listeners: list[Callable[[Run], None]] = []
        self._active: dict[str, dict[str, Run]] = {}  # app id -> run id -> run
        self._histories: dict[str, dict[str, History]] = {}  # app id -> job -> history
        self._unsaved_runs: dict[str, Run | None] = {}  # by the name of the node; None: to be deleted
        self._unsaved_histories: dict[str, History | None] = {}
        self._work = asyncio.Event()
        self._saved = asyncio.Event()  # set when the unsaved changes are written
        self._writing: asyncio.Event | None = None
        self._failure: Exception | None = None
        for history in histories:
            self._histories.setdefault(history.app, {})[history.job] = history
        for run in runs:
            if self.get(run.app, run.id) is None:
                self._insert(run)
            else:  # the former leader stored its end, but did not delete this node
                self._unsaved_runs[stored.name(run.app, run.id)] = None
                self._work.set()

    def listen(self, listener: Callable[[Run], None]) -> None:
        """Call `listener` with each active run, and after each change of a run. It must be quick and must not raise."""
        self._listeners.append(listener)
        for run in self.all_active():
            listener(run)

    def get(self, app_id: str, run_id: str) -> Run | None:
        """Return a run, ended or not, or None."""
        active = self._active.get(app_id, {}).get(run_id)
        return active or next((run for run in self._ended(app_id) if run.id == run_id), None)

    def of(self, app_id: str) -> list[Run]:
        """Return all runs of an application, the newest first."""
        return sorted((*self.active(app_id), *self._ended(app_id)), key=lambda run: run.due, reverse=True)

    def active(self, app_id: str) -> Collection[Run]:
        """Return the runs of an application that have not ended."""
        return tuple(self._active.get(app_id, {}).values())

    def all_active(self) -> list[Run]:
        """Return all runs that have not ended."""
        return [run for runs in self._active.values() for run in runs.values()]

    def history(self, app_id: str, job: str) -> History:
        """Return the history of a job. A new one is stored with its first change."""
        own = self._histories.setdefault(app_id, {})
        if job not in own:
            own[job] = History(app=app_id, job=job)
        return own[job]

    def handled(self, history: History) -> float:
        """Return the time up to which a schedule is handled. Until a run ends, only its own node records its time."""
        active = [run.due for run in self.active(history.app) if run.kind == SCHEDULED and run.job == history.job]
        return max([history.handled, *active])

    def histories(self) -> list[History]:
        """Return all histories."""
        return [history for own in self._histories.values() for history in own.values()]

    def add(self, run: Run) -> None:
        """Add a run. Do not launch it before `flush`."""
        self._insert(run)
        self.changed(run)

    def changed(self, run: Run) -> None:
        """Store the changes of a run that has not ended."""
        self._unsaved_runs[stored.name(run.app, run.id)] = run
        self._work.set()
        self._tell(run)

    def end(self, run: Run, state: State, message: str, moment: float) -> None:
        """End a run, and move it into its history."""
        run.state, run.message, run.ended = state, message, moment
        run.definition, run.args = None, _shortened(run.args)
        siblings = self._active.get(run.app, {})
        if siblings.pop(run.id, None) is not None:
            self._unsaved_runs[stored.name(run.app, run.id)] = None
            if not siblings:
                del self._active[run.app]
        history = self.history(run.app, run.job)
        history.runs.append(run)
        if run.kind == SCHEDULED:
            history.handled = max(history.handled, run.due)
        for old in [each for each in history.runs if _kind(each) == _kind(run)][:-KEPT]:
            history.runs.remove(old)
        if history.schedule and (state in FAILURES or state is State.SUCCEEDED):
            history.failing = state in FAILURES
        self.save(history)
        self._tell(run)

    def save(self, history: History) -> None:
        """Store the changes of a history."""
        self._unsaved_histories[stored.name(history.app, history.job)] = history
        self._work.set()

    def forget(self, history: History) -> None:
        """Delete a history with its runs."""
        own = self._histories[history.app]
        del own[history.job]
        if not own:
            del self._histories[history.app]
        self._unsaved_histories[stored.name(history.app, history.job)] = None
        self._work.set()

    async def flush(self) -> None:
        """Return when all earlier changes are stored. Raise the store's error."""
        saved = self._saved if self._work.is_set() else self._writing
        if saved is not None and self._failure is None:
            await saved.wait()
        if self._failure is not None:
            raise self._failure

    async def run(self) -> None:
        """Write changes until an error of the store, which is raised."""
        try:
            while True:
                await self._work.wait()
                self._work.clear()
                self._writing, self._saved = self._saved, asyncio.Event()
                await self._write()
                self._writing.set()
                self._writing = None
        except BaseException as error:
            self._failure = error if isinstance(error, Exception) else FencedError("this scheduler leads no more")
            for waiting in filter(None, (self._writing, self._saved)):
                waiting.set()
            raise

    async def _write(self) -> None:
        runs, self._unsaved_runs = self._unsaved_runs, {}
        histories, self._unsaved_histories = self._unsaved_histories, {}
        pace = Pace()
        history_nodes: dict[str, bytes | None] = {}
        run_nodes: dict[str, bytes | None] = {}
        for name, history in histories.items():
            history_nodes[name] = None if history is None else stored.from_history(history)
            await pace.turn()
        for name, run in runs.items():
            if run is None:
                run_nodes[name] = None
            elif run.ended is None:  # otherwise it has just ended, and the next write has its history
                run_nodes[name] = stored.from_run(run)
            await pace.turn()
        await self._store.save_runs(history_nodes, run_nodes)

    def _tell(self, run: Run) -> None:
        for listener in self._listeners:
            listener(run)

    def _insert(self, run: Run) -> None:
        self._active.setdefault(run.app, {})[run.id] = run

    def _ended(self, app_id: str) -> Iterable[Run]:
        return (run for history in self._histories.get(app_id, {}).values() for run in history.runs)


def _kind(run: Run) -> str:
    return State.SKIPPED if run.state is State.SKIPPED else run.kind


def _shortened(args: list[str]) -> list[str]:
    """Return the first KEPT_ARGS characters, so that a history fits into one node."""
    left = KEPT_ARGS
    for index, word in enumerate(args):
        if len(word) > left:
            return [*args[:index], f"{word[: max(left, 0)]}..."]
        left -= len(word) + 1
    return args
