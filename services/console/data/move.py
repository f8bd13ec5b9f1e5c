"""Conduct the move of an application's `data`: a deployment with steps before it, and one after it.

move_state.py lists the steps. The old folder is only read, so each failure can return to it.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from dataclasses import replace
from typing import Any, TypeVar

from services.console.data import room
from services.console.data.agents import AgentError
from services.console.data.move_copy import Copy
from services.console.data.move_end import Ending, active_runs
from services.console.data.move_state import COPYING, PREPARING, SETTLING, STOPPING, SWITCHING, State
from services.console.data.transfer import Hosts
from services.console.errors import AwayError, Exit
from services.console.phrases import exact_duration
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import App, RejectedError
from services.console.records import documents, running
from services.console.records.documents import Job, Json
from services.console.records.journals import ReplacedError
from services.console.records.progress import DRAIN_SECONDS, Event
from services.console.releases import conductor, ends
from services.console.releases.deployment import Deployment
from services.console.releases.recorder import ENDED, SENDING, Recorder
from services.console.runs.run import WAITING
from utopia.sizes import byte_size

log = logging.getLogger(__name__)
T = TypeVar("T")

RENEW_SECONDS = 20.0  # between renewals of the hold, which lasts 300 s
ASK_SECONDS = 30.0  # for a request that needs no work
LOOK_SECONDS = 1.0


class MoveError(Exception):
    """The move cannot go on. The text is the cause."""


async def begin(console: Console, job: Job) -> tuple[Recorder, Deployment]:
    """Return the record of any job, and what conducts it. Raise AwayError and ReplacedError."""
    if not job.target:
        return await conductor.begin_deployment(console, job)
    recorder = await MoveRecorder.begin(console, job)
    return recorder, Move(console, recorder)


class MoveRecorder(Recorder):
    """Keeps the first result until the move has settled, and the application locked."""

    async def end(self, result: str, end: Json, events: Iterable[Event] = (), left: str = "") -> None:
        if self.journal.step == SETTLING:
            await super().end(result, end, events, left)
        else:
            await self.save(
                events, step=SETTLING, move=State.of(self.journal).changed(result=result, end=end, left=left)
            )


class Move(Deployment):
    """`advance` does what is due, until the recorder's `over` is true."""

    def __init__(self, console: Console, recorder: Recorder) -> None:
        super().__init__(console, recorder)
        self._hosts = Hosts(console.settings, recorder.job.app)
        self._ending = Ending(console, recorder, self._hosts)
        self._renewed = 0.0
        self._since: dict[str, float] = {}  # by step. The next leader waits anew

    @property
    def _state(self) -> State:
        return State.of(self._record.journal)

    def _steps(self) -> dict[str, Callable[[], Awaitable[None]]]:
        return {PREPARING: self._prepare, STOPPING: self._halt, COPYING: self._copy, SWITCHING: self._switch}

    async def _advance(self) -> None:
        step, own = self._record.journal.step, self._steps()
        if step == SETTLING:
            await self._ending.advance()
        elif step == ENDED:
            await super()._advance()
        else:
            try:
                if step in own:
                    self._check_wanted()
                await own.get(step, self._deploy)()
            except (MoveError, AgentError, RejectedError) as error:
                result = documents.STOPPED if self.job.stopped_by else documents.ROLLED_BACK
                end = ends.document(Exit.ROLLED_BACK, "", error={"what": "", "cause": str(error), "next": []})
                await self._record.end(result, end, [Event(str(error))])

    async def _prepare(self) -> None:
        job = self.job
        await self._unchanged(job.base)
        if self._state.bytes is None:
            size = await self._while(self._measure())
            await self._record.save(
                [Event(f"{job.target} has room for {byte_size(size)}")], move=self._state.changed(bytes=size)
            )
        await self._hosts.ask("PUT", job.source, f"hold/{job.id}", ASK_SECONDS)
        # A run that starts from now on fails at the hold. So this list has all that can still write.
        if runs := [each.id for each in await active_runs(self._console, job.app) if each.state != WAITING]:
            await self._wait(job.patience, f"the run {runs[0]} has not ended", f"waiting for the run {runs[0]}")
            return
        events = [Event(f"stopping the instance on {job.source}")] if job.instances_before else []
        await self._record.save(events, step=STOPPING, failure=None, move=self._state.changed(stopped_at=time.time()))

    async def _measure(self) -> int:
        old = await self._hosts.ask("GET", self.job.source, "size")
        await self._hosts.ask("DELETE", self.job.target, "copies")
        new = await self._hosts.ask("GET", self.job.target, "room", ASK_SECONDS)
        if old["bytes"] is None:
            raise MoveError(f"{self.job.source}: it cannot count the files within an hour")
        if lack := room.lack(self.job.target, old["bytes"], new["free"]):
            raise MoveError(lack)
        return int(old["bytes"])

    async def _halt(self) -> None:
        job, service = self.job, self._console.marathon
        await self._keep_hold()  # `update.stop` may be longer than the hold
        app = await marathon.read(service, job.app_id)
        if app and app.version == job.base and job.clears in app.deployments:
            await marathon.abandon(service, job.clears)
        elif app and app.version == job.base and app.wanted:
            await marathon.scale(service, job.app_id, 0)
        elif app is None or app.wanted or app.config_version > job.base:
            raise MoveError(f"{job.app} was changed outside `utopia` during the {job.do}")
        elif self._has_instances(app) or app.deployments or await self._renew():
            seconds = job.patience + await self._stop_seconds(app) + DRAIN_SECONDS
            await self._wait(seconds, f"a container on {job.source} still has the folder")
        else:
            await self._halted(app)

    def _has_instances(self, app: App) -> bool:
        return bool(app.instances or app.leaving)

    async def _halted(self, app: App) -> None:
        event = Event(f"copying from {self.job.source} to {self.job.target}")
        await self._record.save([event], step=COPYING, move=self._state.changed(stopped=app.version))

    async def _copy(self) -> None:
        await self._renew()
        copy = Copy(self._hosts, self.job, self._state.bytes or 0)
        inode = await self._while(copy.run(), copy.news)
        await self._record.save(
            map(Event, copy.news()), step=SWITCHING, move=self._state.changed(copy=copy.id, inode=inode)
        )

    async def _switch(self) -> None:
        job, state = self.job, self._state
        await self._unchanged(state.stopped)
        await self._renew()
        await self._hosts.ask("POST", job.target, f"copies/{state.copy}/{state.inode}")
        await self._record.save([Event(f"starting on {job.target}")] if job.instances else [], step=SENDING)

    async def _deploy(self) -> None:
        """Do a step of the deployment. It starts from the stopped application, and its rollback returns there."""
        job, stopped = self.job, self._state.stopped
        app = await marathon.read(self._console.marathon, job.app_id)
        self._record.job = replace(job, base=stopped, instances_before=0)
        try:
            if self._record.journal.step == SENDING and await self._sent(app) is None:
                await self._unchanged(stopped)
                await self._renew()
            else:
                await self._keep_hold()
            await super()._advance()
        finally:
            self._record.job = job

    # -- parts -------------------------------------------------------------------------------------------------

    async def _while(self, work: Coroutine[Any, Any, T], news: Callable[[], list[str]] = list) -> T:
        """Return the result of long work. Meanwhile report its news, keep the hold, and let a person stop it."""
        task = asyncio.create_task(work)
        try:
            while not (await asyncio.wait({task}, timeout=LOOK_SECONDS))[0]:
                if self._record.journal.step == COPYING:
                    await self._keep_hold()
                texts = news()
                with contextlib.suppress(AwayError):  # the work needs no ZooKeeper, and the next check tries again
                    now = await running.job_of(self._console.store, self.job.app)
                    if now is None or now.id != self.job.id:
                        raise ReplacedError
                    self._record.job = now
                    if texts:
                        await self._record.save(map(Event, texts))
                self._check_wanted()
            return task.result()
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)

    async def _renew(self) -> bool:
        """Renew the hold, and return whether a container has the folder. Raise MoveError if the hold had lapsed."""
        self._renewed = time.monotonic()
        found = await self._hosts.ask("PUT", self.job.source, f"hold/{self.job.id}", ASK_SECONDS)
        if not found["renewed"]:
            raise MoveError(f"the folder on {self.job.source} was not guarded for a time, so it may have changed")
        return bool(found["in_use"])

    async def _keep_hold(self) -> None:
        """Renew the hold when that is due. Once the release is sent, only old runs could still reach the folder."""
        if time.monotonic() - self._renewed < RENEW_SECONDS:
            return
        try:
            await self._renew()
        except (AgentError, MoveError) as error:
            if isinstance(error, MoveError) and self._record.journal.step in (STOPPING, COPYING):
                raise
            log.warning("%s: the hold was not renewed: %s", self.job.app, error)

    async def _unchanged(self, version: str) -> App:
        app = await marathon.read(self._console.marathon, self.job.app_id)
        if app is None or app.version != version:
            raise MoveError(f"{self.job.app} was changed outside `utopia` during the {self.job.do}")
        return app

    def _check_wanted(self) -> None:
        if self.job.stopped_by:
            raise MoveError(f"stopped by {self.job.stopped_by}")

    async def _wait(self, seconds: float, cause: str, text: str = "") -> None:
        """Raise MoveError if this step has waited too long. Report `text` once."""
        journal = self._record.journal
        if time.monotonic() - self._since.setdefault(journal.step, time.monotonic()) > seconds:
            raise MoveError(f"{cause} after {exact_duration(seconds)}")
        if text and all(each["text"] != text for each in journal.events):
            await self._record.save([Event(text)])
