"""End a restore, whatever its result: record the host, or put the former data back and start on it."""

from __future__ import annotations

import time

from services.console.data.agents import AgentError
from services.console.data.move_end import ASK_SECONDS, Ending
from services.console.data.move_state import State
from services.console.errors import Exit
from services.console.platform.marathon import App
from services.console.records import documents
from services.console.records.documents import Job, Json
from services.console.records.facts import RELEASE
from services.console.records.progress import Event
from services.console.releases import ends


def swap_path(job: Job, state: State) -> str:
    """Return the request that puts the copy in the place of the folder, or undoes that."""
    return f"swap/{state.copy}/{state.inode}/{_moment(job)}"


def _moment(job: Job) -> str:
    """Return the time in the labels of former folders. Numbers of releases can repeat after a restore of ZooKeeper."""
    return time.strftime("%Y%m%d-%H%M%S", time.gmtime(job.at))


class RestoreEnding(Ending):
    """Each part can be repeated by the next leader."""

    _undoing: float | None = None  # since when

    @property
    def _held(self) -> str:
        return self._record.job.target

    def _happened(self, app: App | None, state: State) -> bool:
        """Look at the release, because the host may be the same."""
        has_release = app is not None and app.labels.get(RELEASE) == str(self._record.job.release)
        return state.result == documents.LIVE or (has_release and bool(self._record.journal.version))

    async def _undo(self, state: State) -> bool:
        """Put the former folder back. The application must not start before that, if it is its own."""
        job = self._record.job
        if state.undone or not state.stopped:
            return True
        await self._record.save(await self._stop_runs(state, moved=False))
        try:
            await self._hosts.ask("PUT", job.target, f"hold/{job.id}", ASK_SECONDS)
            kept = (await self._hosts.ask("DELETE", job.target, swap_path(job, state), ASK_SECONDS))["kept"]
        except AgentError as error:
            if job.source == job.target:
                await self._try_later(state, str(error))
                return False
            kept, events = "", [Event(f"{error}; the restored folder may be left there")]
        else:
            events = [Event(f"took the restored folder back; it is kept as {kept}")] if kept else []
        await self._record.save(events, move=state.changed(undone=True, kept=kept))
        return False

    async def _try_later(self, state: State, cause: str) -> None:
        job = self._record.job
        self._undoing = self._undoing or time.monotonic()
        if time.monotonic() - self._undoing <= job.patience:
            return
        label = f"before-{_moment(job)}"
        steps = [
            f"utopia data list -a {job.app}    when {job.target} answers",
            f"utopia data restore {label} -a {job.app}    if the list has this folder: it is your former data",
            *([f"utopia scale {job.instances_before} -a {job.app}    afterwards"] if job.instances_before else []),
        ]
        what = f"the restore of {state.backup} failed and was NOT undone; {job.app} is stopped, and no data is deleted"
        end = ends.document(Exit.NOT_ROLLED_BACK, "", error={"what": what, "cause": cause, "next": steps})
        await self._record.end(documents.FAILED, end, left=state.left)

    def _done(self, state: State) -> Json:
        job = self._record.job
        if state.result != documents.LIVE:
            return state.end
        outage = f", after an outage of up to {time.time() - state.stopped_at:.0f} s" if job.instances else ""
        lines = [f"{job.app} has the data of {state.backup} on {job.target}, with release {job.release}{outage}."]
        undo = f"utopia data restore {state.kept} -a {job.app}" if state.kept and job.source == job.target else ""
        if job.source != job.target:
            lines.append(f"The old folder stays until you remove it: {_removal(job)} --host {job.source}")
        if state.kept:
            lines.append(f"The replaced folder stays until you remove it: {_removal(job)} --former {state.kept}")
        facts = {"from": job.source, "to": job.target, "backup": state.backup, "former": state.kept}
        return {**state.end, "text": "\n".join(lines), "undo": undo, **facts}

    def _subject(self, state: State) -> str:
        return f"the restore of {state.backup}"

    def _leftovers(self, state: State) -> list[str]:
        return (
            [f"{_removal(self._record.job)} --former {state.kept}    deletes the restored copy"] if state.kept else []
        )

    def _unharmed(self) -> str:
        return f"the data of {self._record.job.app} is unchanged"


def _removal(job: Job) -> str:
    return f"utopia data remove -a {job.app}"
