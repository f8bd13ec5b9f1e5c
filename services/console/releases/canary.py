"""Conduct a deployment that begins as a canary: start it, compare it, and then roll it out or stop it.

The old release is not changed before the promotion. The share is in Marathon, and the evidence is in the journal, so
another console continues with both.
"""

from __future__ import annotations

import time
from collections.abc import Iterable
from dataclasses import asdict, replace
from typing import Any

from services.console import audit
from services.console.explain.evidence import seen
from services.console.platform import edge
from services.console.platform.context import Console
from services.console.platform.marathon import App, RejectedError
from services.console.records import autoscaled, canaries, documents, history, progress, running
from services.console.records.canaries import COMPARING, PROMOTING, STARTING, STOPPING, WAITING, State
from services.console.records.documents import Job, Json, load
from services.console.records.progress import Event, Failed
from services.console.records.spec import Spec
from services.console.records.watches import PLATFORM
from services.console.releases import blame, canary_instances, canary_texts, ends, promotion, release_command, waits
from services.console.releases.canary_plan import FIRST, JOURNAL
from services.console.releases.comparison import evidence, verdict
from services.console.releases.deployment import Deployment
from services.console.releases.recorder import NEW, SENDING, Recorder
from services.console.rules import house
from services.console.webhooks import messages, outbox
from utopia.definition.canaries import AUTO, size

STEP = "canary"
_SAVE_SECONDS = 5.0  # between writes of the evidence. The edges' counters let the next leader catch up
_GRACE_SECONDS = 60.0  # beyond `update.compare`, so that a moment of doubt fails no pipeline
_MOST_VERSIONS = 50


class Canary(Deployment):
    """`advance` does what is due, until the recorder's `over` is true."""

    def __init__(self, console: Console, recorder: Recorder) -> None:
        super().__init__(console, recorder)
        self._wanted: Json = recorder.job.canary or {}
        self._state = load(State, recorder.journal.canary)
        self._saved = 0.0
        self._new: Spec | None = None
        self._beside: Deployment | None = None

    async def _step(self, app: App | None) -> None:
        step = self._record.journal.step
        if step == FIRST and release_command.is_due(self.job.do, await self._value()):
            await self._record.save(step=release_command.STEP)
        elif step == FIRST or (step == NEW and app and app.version == self.job.base):
            await self._record.save(step=STEP, failure=JOURNAL.failure)
        elif step == STEP:
            await self._stage(app)
            await self._scale_beside()
        else:
            await super()._step(app)

    async def _stage(self, app: App | None) -> None:
        if self._state.stage == STOPPING:
            await self._finish_stop(app)
        elif self._stopped:
            await self._save([Event(f"stopped by {self.job.stopped_by}")], {"failure": None}, stage=STOPPING)
        elif app is None or app.config_version > self.job.base:
            await self._give_up(f"{self.job.app} was {'changed' if app else 'removed'} outside `utopia`")
        elif self._state.stage == PROMOTING:
            await self._roll_out(app)
        elif not self._state.versions:
            await self._create()
        elif (own := await canary_instances.read(self._console, self.job)) is None:
            await self._give_up("the canary was removed outside `utopia`")
        elif self._state.verdict != canaries.FAILED:
            await self._observe(app, await seen(self._console, own))

    async def _scale_beside(self) -> None:
        if self.job.beside is None:
            return
        job = load(Job, self.job.beside)
        if self._beside is None or self._beside.job.id != job.id:
            self._beside = Deployment(self._console, await Recorder.begin(self._console, job))
        await self._beside.advance()

    # -- next to the old release -------------------------------------------------------------------------------

    async def _create(self) -> None:
        try:
            version = await canary_instances.create(self._console, self.job, await self._value())
        except RejectedError as error:
            await self._give_up("; ".join([f"Marathon rejects the canary: {error.message}", *error.details]))
            return
        await self._save([Event(canary_texts.starts(self.job))], versions=[version])

    async def _observe(self, app: App, own: App) -> None:
        """Compare from the start: the first healthy instance gets requests."""
        job, now = self.job, time.time()
        result = await self._compare(now) if self._wanted["share"] else ""
        if result == verdict.WORSE:
            task = next((each.id for each in own.instances), "")
            advice = f"utopia logs --release {job.release}"
            await self._fail(Failed("it is worse than the old release", self._state.text, advice, task))
        elif self._state.stage == STARTING:
            await self._await_instances(own, now)
        elif crash := await blame.crash_of(self._console, job.release, own, self._state.known_exit):
            await self._fail(crash)
        elif job.promoted_by:
            await self._promote(job.promoted_by)
        else:
            await self._follow_size(app, own)
            await self._decide(result, own, now)

    async def _compare(self, now: float) -> str:
        readings = await edge.canary_counts(self._console.router, self.job.app_id, self.job.release)
        known = evidence.add(self._state.evidence, readings, now)
        found = verdict.judge(known)
        numbers = found.document()
        self._state = replace(self._state, evidence=known, text=found.reason, old=numbers["old"], new=numbers["new"])
        if now - self._saved >= _SAVE_SECONDS:
            await self._record.save(canary=asdict(self._state))
            self._saved = now
        return found.result

    async def _await_instances(self, own: App, now: float) -> None:
        before = progress.start(self._record.journal.progress)
        found = progress.look(
            own,
            before,
            version=self._state.versions[0],
            seconds=progress.elapsed(before, now),
            patience=self.job.patience,
            replaces=False,
            settings=(await self._value()).application,
        )
        events = [*found.events, *await waits.reason(self._console, own, before, found.progress)]
        events = [replace(each, text=f"canary: {each.text}") for each in events]
        reached = progress.document(replace(found.progress, at=now))
        if found.failed:
            await self._fail(found.failed, events)
        elif found.live:
            events.append(Event(canary_texts.serves(self.job)))
            await self._save(events, stage=COMPARING, since=now, known_exit=own.failure.task if own.failure else "")
        elif events:
            await self._record.save(events, progress=reached)
        else:
            self._record.remember(reached)

    async def _follow_size(self, app: App, own: App) -> None:
        versions = self._state.versions
        if own.version not in versions:
            await self._save(versions=[versions[0], *versions[1:][-_MOST_VERSIONS:], own.version])
        count = self.job.instances if app.version == self.job.base else app.wanted
        await canary_instances.resize(self._console, own, size(self._wanted["share"], count))

    async def _decide(self, result: str, own: App, now: float) -> None:
        """Promote, or wait. The comparison goes on meanwhile, so more requests can still bring a verdict."""
        state, is_automatic = self._state, self._wanted["promote"] == AUTO
        may_pass_soon = result == verdict.TOO_FEW and state.stage == COMPARING and state.new["requests"]
        due = state.since + self._wanted["compare"] + (_GRACE_SECONDS if may_pass_soon else 0)
        if (result or is_automatic) and now < due:
            return
        reached = {verdict.SAME: canaries.PASSED, verdict.TOO_FEW: canaries.TOO_FEW, "": ""}[result]
        obstacle = ""
        if not any(progress.serves(own, each) for each in own.instances):
            obstacle = "no instance of the canary serves"
        elif is_automatic and reached != canaries.TOO_FEW:
            if not await house.freeze(self._console, await self._value()):
                await self._promote(PLATFORM, verdict=reached)
                return
            obstacle = "a freeze forbids its promotion"
        if state.stage != WAITING or (reached == canaries.PASSED and reached not in state.announced):
            await self._pause(replace(state, verdict=reached), obstacle)
        elif reached != state.verdict:
            await self._save(verdict=reached)

    async def _pause(self, state: State, obstacle: str = "", events: Iterable[Event] = (), **journal: Any) -> None:
        """Report that the canary waits. Clients stop following at this event, with its status."""
        pause = canary_texts.pause(self.job, state, obstacle)
        body = messages.of_canary(self._console.settings, self.job, pause, time.time())
        await outbox.add(self._console, body, self.job.at)
        changes = {"verdict": state.verdict, "text": state.text, "announced": [*state.announced, state.verdict]}
        await self._save([*events, Event(pause["text"], pause=pause)], journal, stage=WAITING, **changes)

    # -- forward -----------------------------------------------------------------------------------------------

    async def _promote(self, by: str, **changes: Any) -> None:
        job, state = self.job, replace(self._state, **changes)
        await self._save([Event(canary_texts.promoted(state, job.promoted_by))], stage=PROMOTING, **changes)
        audit.record(by, "promote", state.verdict or "not compared", app=job.app, release=job.release, why=state.text)

    async def _roll_out(self, app: App) -> None:
        """Continue as an ordinary deployment. The canary serves until that is complete."""
        is_busy = app.deployments and not autoscaled.is_scaling(app)
        if not (is_busy or self.job.beside) and await self._close(
            await promotion.rebased(self._console, self.job, app)
        ):
            await self._record.save(step=SENDING, progress={}, failure=None)

    async def _close(self, job: Job) -> bool:
        """Write the lock, so that a `scale` which saw the stage before fails. Return False if one was faster."""
        found = await running.read(self._console.store, job.app)
        if found is None or found.job != self.job or found.job.beside:
            return False
        return await running.change(self._console.store, found, job)

    async def _rejected(self, error: RejectedError) -> None:
        if error.deployments:  # it was scaled in this moment
            await self._route_back()
            await self._record.save(step=STEP)
        else:
            await super()._rejected(error)

    async def _live(self, app: App, events: list[Event]) -> None:
        """Remove the canary first. Otherwise it could answer the probe of the edges."""
        if await self._retired():
            await super()._live(app, events)

    # -- back --------------------------------------------------------------------------------------------------

    async def _fail(self, failed: Failed, events: Iterable[Event] = (), *, keeps: bool = True) -> None:
        failure = {"cause": failed.cause, "advice": failed.advice, "instance": failed.instance}
        changes: Json = {"verdict": canaries.FAILED, "text": failed.cause}
        if keeps and not self.job.rolls_back:
            await self._pause(replace(self._state, **changes), events=events, failure=failure)
            return
        last = Event(f"canary: {failed.text}, stopping it")
        await self._save([*events, last], {"failure": failure}, stage=STOPPING, **changes)
        await self._retired()  # users get errors until then

    async def _give_up(self, cause: str) -> None:
        await self._fail(Failed(cause, cause, "utopia status   see what runs, then deploy again"), keeps=False)

    async def _finish_stop(self, app: App | None) -> None:
        if await self._retired() and await self._close(self.job):
            failure = None if self.job.stopped_by else self._record.journal.failure
            result = documents.ROLLED_BACK if failure else documents.STOPPED
            await self._record.end(result, ends.with_shortfall(canary_texts.stopped(self.job, failure), app))

    async def _revert(self, app: App | None) -> None:
        await super()._revert(app)
        await self._save(stage=STOPPING)

    async def _follow_back(self, app: App | None) -> None:
        if await self._retired():
            await super()._follow_back(app)

    # -- parts -------------------------------------------------------------------------------------------------

    async def _retired(self) -> bool:
        if not self._state.leaving:
            await self._save(leaving=time.time())
        allowed = (await self._value()).application.update.stop + progress.DRAIN_SECONDS
        return await canary_instances.retire(self._console, self.job, until=self._state.leaving + allowed)

    async def _value(self) -> Spec:
        self._new = self._new or await promotion.value(self._console, self.job)
        return self._new

    async def _save(self, events: Iterable[Event] = (), journal: Json | None = None, **changes: Any) -> None:
        """Store changes of the state, and its summary in the release. Raise ReplacedError."""
        job, state = self.job, replace(self._state, **changes)
        await history.change(self._console.store, job.app, job.release, canary=canaries.summary(job, state))
        await self._record.save(events, canary=asdict(state), **(journal or {}))
        self._state = state
