"""Take the workers of an application through a deployment, beside its main process.

Each worker has a deployment of its own in Marathon. Each step starts from Marathon's state, so another console can
repeat it.
"""

from __future__ import annotations

import logging
import time
from dataclasses import dataclass, field, replace

from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import App, RejectedError
from services.console.records import autoscaled, history, progress, workers
from services.console.records.documents import Job, Json
from services.console.records.facts import RELEASE
from services.console.records.progress import DRAIN_SECONDS, Event, Failed
from services.console.records.spec import Spec, load
from services.console.releases import draft, waits
from services.console.releases.recorder import Recorder
from services.console.runs.scheduler import OURS

log = logging.getLogger(__name__)


@dataclass(slots=True)
class Look:
    """The result of one check of all workers. `left`: a deployment of theirs that goes on in Marathon."""

    events: list[Event] = field(default_factory=list)
    live: bool = True
    failed: Failed | None = None
    left: str = ""


class Crew:
    """The workers that a job changes. All methods raise AwayError, and do nothing for a job without workers."""

    def __init__(self, console: Console, recorder: Recorder) -> None:
        self._console, self._record = console, recorder
        self._specs: dict[str, Spec] | None = None
        self._dropping: float | None = None  # since when

    @property
    def _job(self) -> Job:
        return self._record.job

    async def advance(self) -> Look:
        """Send what was not sent yet, and check each worker once. Raise ReplacedError."""
        found, states = Look(), dict(self._record.journal.workers)
        live = await workers.read(self._console, self._job.app, self._job.workers)
        for name in self._job.workers:
            try:
                if name not in states:
                    states[name] = {"version": await self._send(name, live.get(name)), "progress": {}}
                    await self._record.save(workers=dict(states))
                    found.live = False
                else:
                    states[name] = await self._look(name, live.get(name), states[name], found)
            except RejectedError as error:
                cause = "; ".join([f"{name}: {error.message}", *error.details])
                return Look(found.events, False, Failed(f"Marathon rejects the process {name}", cause))
        found.left = next((each for app in live.values() for each in app.deployments), "")
        if found.events:
            await self._record.save(found.events, workers=states)
        elif states:
            self._record.remember(self._record.journal.progress, workers=states)
        return found

    async def _send(self, name: str, app: App | None) -> str:
        """Return the new version of a worker. Another console may have sent it already. Raise RejectedError."""
        job, service, app_id = self._job, self._console.marathon, f"/{self._job.app}.{name}"
        if app and app.version != job.workers[name] and (not job.makes_release or self._is_new(app)):
            return app.version
        for deployment in app.deployments if app and (job.clears or autoscaled.is_scaling(app)) else ():
            await marathon.abandon(service, deployment)
        if not job.makes_release:
            return (await marathon.restart(service, app_id)).version
        definition = draft.released((await self._new())[name].definition(), job.release, job)
        return (await marathon.put(service, app_id, definition)).version

    async def _look(self, name: str, app: App | None, state: Json, found: Look) -> Json:
        """Add what a worker does to `found`, and return its next state."""
        if app is None or app.version != state["version"]:
            text = f"{name} was {'changed' if app else 'removed'} outside `utopia` during the deployment"
            found.live, found.failed = False, Failed(text, text)
            return state
        settings = (await self._new())[name].application
        before, at = progress.start(state["progress"]), time.time()
        look = progress.look(
            app,
            before,
            version=app.version,
            seconds=progress.elapsed(before, at),
            patience=settings.update.patience,
            replaces=bool(self._job.workers[name]),
            stop=settings.update.stop,
            settings=settings,
        )
        seen = [each["text"] for each in self._record.journal.events] if look.live else []
        events = [each for each in look.events if f"{name}: {each.text}" not in seen]
        if not look.live and not look.failed:
            events += await waits.reason(self._console, app, before, look.progress)
        found.events += [replace(each, text=f"{name}: {each.text}") for each in events]
        found.live &= look.live
        if look.failed and not found.failed:
            found.failed = replace(
                look.failed, text=f"{name}: {look.failed.text}", cause=f"{name}: {look.failed.cause}"
            )
        now = replace(look.progress, at=at, waited=0.0 if look.live else look.progress.waited)
        return {**state, "progress": progress.document(now)}

    async def revert(self) -> App | None:
        """Return each worker to its state before the job. Return one that is still on its way, or None."""
        job, service, waiting = self._job, self._console.marathon, None
        for name, base in job.workers.items():
            app_id = f"/{job.app}.{name}"
            app, active = await marathon.read(service, app_id), await marathon.deployments(service, app_id)
            sent = self._record.journal.workers.get(name, {}).get("version")
            is_ours = app is not None and (self._is_new(app) if job.makes_release else app.version == sent)
            try:
                if is_ours and active and base and job.makes_release and self._console.settings.scheduler != OURS:
                    await marathon.overrule(service, app_id, {"version": base})
                elif is_ours and active:
                    await marathon.revert(service, active[0])
                elif is_ours and job.makes_release:
                    await (marathon.restore(service, app_id, base) if base else marathon.remove(service, app_id))
                elif not (active and sent):
                    continue
            except RejectedError as error:  # its deployment has just ended: decide again
                log.info("%s: not reverted yet: %s", app_id, error)
            waiting = waiting or app or App(app_id, {"instances": 0}, "", "")
        return waiting

    async def dropped(self, stop: float) -> bool:
        """Remove the workers that are no longer wanted. Return whether they are gone, or had their time to stop.

        This cannot be undone, so it comes last. Raise ReplacedError.
        """
        job, service = self._job, self._console.marathon
        if not job.dropped:
            return True
        if not self._record.journal.final:
            await self._record.save([Event(f"stopping {', '.join(job.dropped)}")], final=True)
        self._dropping = self._dropping or time.monotonic()
        busy = False
        for app_id in (f"/{job.app}.{name}" for name in job.dropped):
            busy |= bool(await marathon.discard(service, app_id) or await marathon.deployments(service, app_id))
        return not busy or time.monotonic() - self._dropping > stop + DRAIN_SECONDS

    def _is_new(self, app: App) -> bool:
        return app.labels.get(RELEASE) == str(self._job.release)

    async def _new(self) -> dict[str, Spec]:
        """Return the values of the workers. The job has no copy, because a ZooKeeper node is small."""
        if self._specs is None:
            release = await history.read(self._console.store, self._job.app, self._job.release, newest=True)
            self._specs = load(release.spec).workers() if release and release.spec else {}
        return self._specs
