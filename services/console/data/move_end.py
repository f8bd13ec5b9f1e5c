"""End a move, whatever its result: record the new host, or start the application on the old one again."""

from __future__ import annotations

import time

from services.console.data.agents import AgentError
from services.console.data.move_state import State
from services.console.data.transfer import Hosts
from services.console.errors import Exit
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import App, RejectedError
from services.console.records import data_hosts, documents, history, specs
from services.console.records.documents import Json
from services.console.records.progress import Event, serves
from services.console.releases import ends
from services.console.releases.deployment import BACK_SECONDS
from services.console.releases.recorder import Recorder
from services.console.runs import scheduler
from services.console.runs.run import Run

ASK_SECONDS = 30.0  # the application waits for this, but much longer for a hold that a busy host has not lifted


async def active_runs(console: Console, app: str) -> list[Run]:
    """Return the runs of TEAM/NAME that have not ended. Raise AwayError."""
    return [each for each in (await scheduler.overview(console, app)).runs if not each.over]


class Ending:
    """Each part can be repeated by the next leader."""

    def __init__(self, console: Console, recorder: Recorder, hosts: Hosts) -> None:
        self._console, self._record, self._hosts = console, recorder, hosts
        self._since: float | None = None

    async def advance(self) -> None:
        """Do the next part. Raise AwayError and ReplacedError."""
        job, state = self._record.job, State.of(self._record.journal)
        app = await marathon.read(self._console.marathon, job.app_id)
        spec = specs.unrecorded(app) if app else None
        moved = self._happened(app, state)
        if not (moved or await self._undo(state)):
            return
        if not state.tidy:
            await self._record.save(await self._tidy(state, moved=moved), move=state.changed(tidy=True))
        if not moved:  # a rollback to this release must not start on its copy
            await history.change(self._console.store, job.app, job.release, host=job.source)
        if moved:
            if job.source != job.target:
                await data_hosts.moved(self._console.store, job.app, job.source, job.target)
            await self._record.end(state.result, self._done(state), left=state.left)
        elif app and spec and spec.host in ("", job.source) and state.stopped_at and job.instances_before:
            health = spec.application.health
            await self._start_again(app, state, max(job.patience, BACK_SECONDS) + (health.start if health else 0))
        else:
            await self._end(state, self._unharmed())

    @property
    def _held(self) -> str:
        """Return the host that has the hold."""
        return self._record.job.source

    def _happened(self, app: App | None, _state: State, /) -> bool:
        """Return whether the application has the copy. The scheduler counts: another tool may have changed it since."""
        return bool(self._record.journal.version and app and specs.unrecorded(app).host == self._record.job.target)

    async def _undo(self, _state: State, /) -> bool:
        """Return whether the old data is in its place. Otherwise, `advance` asks again."""
        return True

    async def _stop_runs(self, state: State, *, moved: bool) -> list[Event]:
        """Stop the runs that are meant for the other folder."""
        job, events = self._record.job, []
        for run in await active_runs(self._console, job.app) if state.copy else ():
            if (run.release == job.release) != moved:
                await scheduler.stop(self._console, job.app, run.id)
                events.append(Event(f"stopped the run {run.id}: it would use the wrong copy"))
        return events

    async def _tidy(self, state: State, *, moved: bool) -> list[Event]:
        """Stop the wrong runs. Then free the old folder, and drop unfinished copies."""
        job, events = self._record.job, await self._stop_runs(state, moved=moved)
        for host, path, remark in (
            (self._held, f"hold/{job.id}", "nothing can start on the old folder for up to 5 min"),
            (job.target, "copies", "an unfinished copy may be left; see `utopia data list`"),
        ):
            try:
                await self._hosts.ask("DELETE", host, path, ASK_SECONDS)
            except AgentError as error:
                events.append(Event(f"{error}; {remark}"))
        return events

    async def _start_again(self, app: App, state: State, patience: float) -> None:
        job, service = self._record.job, self._console.marathon
        self._since = self._since or time.monotonic()
        if app.wanted and not app.deployments and any(serves(app, each) for each in app.instances):
            seconds = time.time() - state.stopped_at
            await self._end(
                state, f"{job.app} runs on {job.source} with its old data, after an outage of up to {seconds:.0f} s"
            )
        elif time.monotonic() - self._since > patience:
            what = f"the {job.do} failed, and {job.app} does not run on {job.source} yet; its data there is unchanged"
            error = {**self._error(state), "what": what}
            error["next"] = [f"utopia why -a {job.app}    the platform keeps trying", *error["next"]]
            end = ends.document(Exit.NOT_ROLLED_BACK, "", error=error)
            await self._record.end(documents.ROLLED_BACK, end, left=next(iter(app.deployments), ""))
        elif not app.wanted:
            for deployment in app.deployments:
                await marathon.abandon(service, deployment)
            try:
                await marathon.scale(service, job.app_id, job.instances_before)
                text = f"starting on {job.source} again"
            except RejectedError as error:
                text = f"Marathon rejects the start on {job.source}: {error}"
            if all(each["text"] != text for each in self._record.journal.events):
                await self._record.save([Event(text)])

    async def _end(self, state: State, text: str) -> None:
        """End a move that has not happened."""
        job = self._record.job
        end = ends.document(Exit.ROLLED_BACK, text, error=self._error(state))
        if state.result == documents.STOPPED:
            await self._record.end(documents.STOPPED, {**end, "stopped": job.stopped_by})
        else:
            await self._record.end(documents.ROLLED_BACK, end)

    def _done(self, state: State) -> Json:
        job = self._record.job
        if state.result != documents.LIVE:
            return state.end
        outage = f", after an outage of up to {time.time() - state.stopped_at:.0f} s" if job.instances else ""
        lines = (
            f"The data of {job.app} is on {job.target} with release {job.release}{outage}.",
            f"The old copy stays until you remove it: utopia data remove -a {job.app} --host {job.source}",
        )
        return {**state.end, "text": "\n".join(lines), "from": job.source, "to": job.target}

    def _error(self, state: State) -> Json:
        """Return the error of a move that has not happened."""
        before = state.end.get("error") or {}
        how = f"was stopped by {self._record.job.stopped_by}" if state.result == documents.STOPPED else "failed"
        steps = list(before.get("next", ())) if state.result == documents.ROLLED_BACK else []
        cause = "" if state.result == documents.STOPPED else before.get("cause") or before.get("what", "")
        return {"what": f"{self._subject(state)} {how}", "cause": cause, "next": [*steps, *self._leftovers(state)]}

    def _subject(self, _state: State, /) -> str:
        return f"the move to {self._record.job.target}"

    def _leftovers(self, state: State) -> list[str]:
        """Return the commands that delete what is left. A whole copy stays: an instance may have written to it."""
        job = self._record.job
        step = f"utopia data remove -a {job.app} --host {job.target}    deletes the copy, before another attempt"
        return [step] if state.copy else []

    def _unharmed(self) -> str:
        return f"the data stays on {self._record.job.source}"
