"""Conduct one deployment: send it, watch it, and roll it back if it fails.

Each step first reads the state of Marathon, and is stored when it is done. So another console can continue after any
of them, and does nothing twice.
"""

from __future__ import annotations

import logging
import math
import time
from collections.abc import Iterable
from dataclasses import replace

from services.console.errors import AwayError, Exit
from services.console.explain import evidence, traffic
from services.console.explain.certificates import in_deployment
from services.console.explain.routing import OTHER_ROUTES
from services.console.phrases import exact_duration
from services.console.platform import certificates, edge, marathon, router
from services.console.platform.context import Console
from services.console.platform.marathon import App, RejectedError, Sent
from services.console.records import autoscaled, documents, history, newer_secrets, progress, specs, unreleased, workers
from services.console.records.addresses import tcp_address
from services.console.records.documents import Job
from services.console.records.facts import RELEASE
from services.console.records.failures import LISTEN
from services.console.records.progress import Event
from services.console.records.watches import PLATFORM
from services.console.releases import ends, release_command, waits, watching
from services.console.releases._stalled_rolls import StalledRolls
from services.console.releases.crew import Crew
from services.console.releases.recorder import BACK, ENDED, REVERTING, SENDING, WATCHING, Recorder
from services.console.runs import scheduler
from utopia.definition import Application
from utopia.definition.processes import MAIN

log = logging.getLogger(__name__)

BACK_SECONDS = 120.0  # that a rollback may take at least without progress
PROBES = 3  # of 10 s each through the edges, before a healthy release counts as unreachable
MISSED = 3  # checks without an answer, before people see it


class Deployment:
    """`advance` does what is due, until the recorder's `over` is true."""

    def __init__(self, console: Console, recorder: Recorder) -> None:
        self._console, self._record = console, recorder
        self._crew = Crew(console, recorder)
        self._rolls = StalledRolls(console.marathon)
        self._awaited = ""  # Marathon's id of what the rollback waits for
        self._missed = 0  # checks in a row without an answer
        self._probes = 0  # that no edge has passed
        self._stop: float | None = None
        self._known: dict[tuple[str, str], Application] = {}  # by Marathon's id and version

    @property
    def job(self) -> Job:
        """Return what was requested."""
        return self._record.job

    @property
    def _stopped(self) -> bool:
        """Return whether a person has stopped it. `rollback` during the platform's rollback wants the same result."""
        return bool(self.job.stopped_by) and self.job.by != PLATFORM and not self._record.journal.final

    @property
    def _is_idle(self) -> bool:
        """Return whether it only pauses or resumes autoscaling."""
        return self.job.pauses is not None and self.job.instances == self.job.instances_before

    async def wait(self, error: AwayError) -> None:
        """Report a service that does not answer at the third check in a row. Raise AwayError and ReplacedError."""
        self._missed += 1
        if self._missed == MISSED:
            await self._record.save([Event(f"{error.service} does not answer; the deployment continues when it does")])

    async def advance(self) -> None:
        """Check the state, and do the next step. Raise AwayError and ReplacedError."""
        await self._advance()
        self._missed = 0

    async def _advance(self) -> None:
        if self._record.journal.step == ENDED:
            await self._record.unlock()
            return
        await self._step(await marathon.read(self._console.marathon, self.job.app_id))
        is_rolling = self._record.journal.step in (WATCHING, BACK) and not self.job.kind.scales
        if is_rolling and self._console.settings.scheduler != scheduler.OURS:
            for suffix in ("", *(f".{name}" for name in self.job.workers)):
                await self._rolls.free(self.job.app_id + suffix)

    async def _step(self, app: App | None) -> None:
        match self._record.journal.step:
            case release_command.STEP:
                await release_command.advance(self._console, self._record, app)
            case "new":
                await self._start(app)
            case "sending":
                await self._send(app)
            case "watching":
                await self._watch(app)
            case "reverting":
                await self._revert(app)
            case _:
                await self._follow_back(app)

    # -- forward -----------------------------------------------------------------------------------------------

    async def _start(self, app: App | None) -> None:
        job = self.job
        if self._stopped:
            await self._record.end(documents.STOPPED, ends.stopped(job))
        elif (app.version if app else "") != job.base:
            what = f"{job.app} was changed in the meantime"
            await self._record.end(
                documents.NOT_STARTED, ends.not_started(Exit.INVALID, what, "", ["run the command again"])
            )
        elif self._is_idle:
            await self._record.end(documents.LIVE, ends.live(job, time.time() - job.at))
        elif app and self._scales_blindly(app):
            what = f"{job.app} cannot be scaled while instances from before an unfinished deployment run"
            cause = "the original Marathon would not replace them, and may stop the healthy ones"
            steps = ["first run `utopia rollback N`, `utopia deploy` or `utopia restart`"]
            await self._record.end(documents.NOT_STARTED, ends.not_started(Exit.INVALID, what, cause, steps))
        else:
            await self._record.save(step=SENDING)
            await self._send(app)

    def _scales_blindly(self, app: App) -> bool:
        if self._console.settings.scheduler == scheduler.OURS or not (self.job.kind.scales and self.job.instances):
            return False
        return any(each.running and each.version < app.config_version for each in app.instances)

    async def _sent(self, app: App | None) -> Sent | None:
        """Return what was sent already, perhaps by another console that stopped before it could store this."""
        if self.job.kind.removes:
            active = await marathon.deployments(self._console.marathon, self.job.app_id)
            return None if app else Sent("", next(iter(active), ""))
        if app is None or app.version == self.job.base:
            return None
        if self.job.makes_release and app.labels.get(RELEASE) != str(self.job.release):
            return None
        return Sent(app.version, next(iter(app.deployments), ""))

    async def _send(self, app: App | None) -> None:
        job = self.job
        sent = await self._sent(app)
        if sent is None:
            try:
                if job.clears:
                    await marathon.abandon(self._console.marathon, job.clears)
                for scaling in app.deployments if app and autoscaled.is_scaling(app) else ():
                    await marathon.abandon(self._console.marathon, scaling)
                if job.makes_release and job.routes is not None:  # both: the old instances serve until the new ones do
                    await self._route([*job.routes_before, *job.routes])
                sent = await self._request()
            except RejectedError as error:
                await self._rejected(error)
                return
            except router.RouteError as error:
                what = "the router rejects the routes of this release"
                await self._record.end(documents.NOT_STARTED, ends.not_started(Exit.INVALID, what, str(error)))
                return
            log.info("%s: %s of release %d sent, deployment %s", job.app, job.do, job.release, sent.deployment)
        if job.makes_release:
            await history.change(self._console.store, job.app, job.release, version=sent.version)
        await self._record.save(step=WATCHING, version=sent.version, deployment=sent.deployment)

    async def _request(self) -> Sent:
        service, job = self._console.marathon, self.job
        if job.definition is not None:
            return await marathon.put(service, job.app_id, job.definition)
        if job.kind.scales:
            return await marathon.scale(service, job.app_id, job.instances)
        if job.kind.removes:
            return await marathon.remove(service, job.app_id)
        return await marathon.restart(service, job.app_id)

    async def _rejected(self, error: RejectedError) -> None:
        await self._route_back()
        if error.deployments:
            what = "a deployment that was started outside `utopia` is in progress"
            end = ends.not_started(Exit.IN_PROGRESS, what, f"Marathon's deployment {error.deployments[0]}")
        else:
            what = "Marathon rejects this release"
            end = ends.not_started(Exit.INVALID, what, "; ".join([error.message, *error.details]))
        await self._record.end(documents.NOT_STARTED, end)

    async def _watch(self, app: App | None) -> None:
        journal, job = self._record.journal, self.job
        if self._stopped:
            await self._record.save([Event(f"stopped by {job.stopped_by}, rolling back")], step=REVERTING)
            return
        if job.kind.removes:
            await self._watch_removal(app)
            return
        if app is None or app.version != journal.version:
            state = "removed" if app is None else "changed"
            reason = f"{job.app} was {state} outside `utopia` during the deployment"
            await self._record.end(documents.FAILED, ends.not_rolled_back(job, "", "", reason))
            return
        app = await evidence.seen(self._console, app)
        scaled_from = job.instances_before if job.kind.scales else None
        before, at = progress.start(journal.progress, scaled_from), time.time()
        found = progress.look(
            app,
            before,
            version=journal.version,
            seconds=progress.elapsed(before, at),
            patience=job.patience,
            replaces=not job.kind.scales and job.instances_before > 0,
            stop=await self._stop_seconds(app),
            settings=await self._settings(app),
        )
        events = list(found.events)
        if not found.live and not found.failed:
            events += await waits.reason(self._console, app, before, found.progress)
        crew = await self._crew.advance()
        if job.workers:
            events = [replace(each, text=f"{MAIN}: {each.text}") for each in events]
        if found.live and (job.workers or job.dropped):  # it may be live for many checks
            events = [each for each in events if each.text not in (seen["text"] for seen in journal.events)]
        now = progress.document(replace(found.progress, at=at, waited=0.0 if found.live else found.progress.waited))
        if journal.final or (found.live and crew.live):
            await self._live(app, events)
        elif failed := found.failed or crew.failed:
            await self._failed(failed, events, left=next(iter(app.deployments), crew.left))
        elif events or found.progress.best != before.best:
            await self._record.save(events, progress=now)
        else:
            self._record.remember(now)

    async def _live(self, app: App, events: list[Event]) -> None:
        """End a deployment that is complete in Marathon, if a request through the edges confirms it."""
        console, job, settings = self._console, self.job, await self._settings(app)
        if job.url and app.wanted and console.settings.edges and not self._record.journal.final:
            found = await edge.probe_application(
                console.settings.edges, job.host, settings, console.settings.internal_port
            )
            if found.failing and not found.serving:
                self._probes += 1
                if self._probes >= PROBES:
                    cause = next(iter(found.failing.values()))
                    failed = progress.Failed("no edge reaches it", cause, LISTEN, app.instances[0].id)
                    await self._failed(failed, [], replaced=job.makes_release)
                return
            if job.routes is not None and (refused := await evidence.unrouted(console, app, settings)):
                failed = progress.Failed("the edge refuses a route", "; ".join(refused.values()), OTHER_ROUTES)
                await self._failed(failed, [], replaced=job.makes_release)
                return
            events += [Event(f"{text}; other edges serve it, so inform an operator") for text in found.failing.values()]
            if not found.serving:
                events.append(Event(f"no edge answers the console, so {job.url} is not checked"))
        if job.dropped and events:
            await self._record.save(events)
            events = []
        if not await self._crew.dropped(await self._stop_seconds(app)):
            return
        if job.routes is not None:
            await self._route(job.routes)
        if job.kind.reads_file:
            events += map(Event, in_deployment(await certificates.verdicts(console.router, job.app)))
        now = time.time()
        requests = await traffic.during_deployment(console, job.app, job.at) if job.instances_before else ""
        requests = "" if job.process else requests
        end = ends.live(job, now - job.at, requests, tcp_address(settings), jobs=bool(settings.jobs))
        if watch := await watching.begin(console, job, app, now):
            end["watch"] = watch
        await self._record.end(documents.LIVE, end, events)

    async def _watch_removal(self, app: App | None) -> None:
        """Wait until all instances have stopped. Then the host names lead nowhere."""
        if await marathon.deployments(self._console.marathon, self.job.app_id):
            await self._wait_for_marathon(app, "the removal")
        elif app is None:
            if not self.job.base:  # the scheduler only stops the runs of an application that it has had
                await scheduler.stop_all(self._console, self.job.app)
            if await self._crew.dropped(await self._stop_seconds(app)):
                await self._route([])
                await unreleased.dismiss(self._console.store, self.job.app)
                await self._record.end(documents.LIVE, ends.live(self.job, time.time() - self.job.at))
        else:
            reason = f"{self.job.app} was created again outside `utopia`"
            await self._record.end(documents.FAILED, ends.not_rolled_back(self.job, "", "", reason))

    async def _failed(
        self, failed: progress.Failed, events: list[Event], *, replaced: bool = False, left: str = ""
    ) -> None:
        failure = {"cause": failed.cause, "advice": failed.advice, "instance": failed.instance, "replaced": replaced}
        if self.job.rolls_back:
            await self._record.save([*events, Event(f"{failed.text}, rolling back")], step=REVERTING, failure=failure)
            return
        end = ends.not_rolled_back(self.job, failed.cause, failed.advice, "you asked for that")
        await self._record.save(failure=failure)
        await self._record.end(
            documents.FAILED, end, [*events, Event(failed.text)], left=left or self._record.journal.deployment
        )

    # -- back --------------------------------------------------------------------------------------------------

    async def _revert(self, app: App | None) -> None:
        """Stop the deployment in Marathon, which starts another one that reverts it."""
        service, job = self._console.marathon, self.job
        active = await marathon.deployments(service, job.app_id)
        if job.kind.removes and app is None and not active:  # too late
            await self._watch_removal(app)
            return
        await self._note_outage(app)
        await self._crew.revert()
        try:
            if self._record.journal.deployment in active:
                back = await self._turn_back()
            elif active:  # another console has sent this already
                back = Sent("", active[0])
            elif app is None or app.version != self._record.journal.version:
                back = Sent("", "")
            else:  # it was complete in Marathon, but did not last
                back = await self._undo()
        except RejectedError as error:  # it has just finished: decide again
            log.info("%s: not reverted yet: %s", job.app, error)
            return
        await self._record.save(step=BACK, back=back.deployment, progress={})

    async def _turn_back(self) -> Sent:
        service, job = self._console.marathon, self.job
        if self._console.settings.scheduler != scheduler.OURS and job.base:
            if job.kind.scales:
                return await marathon.overrule(service, job.app_id, {"instances": job.instances_before})
            if job.makes_release:
                return await marathon.overrule(service, job.app_id, {"version": job.base})
        return await marathon.revert(service, self._record.journal.deployment)

    async def _note_outage(self, app: App | None) -> None:
        """Store that the old instances are gone. After the rollback, nothing shows this any more."""
        job, version = self.job, self._record.journal.version
        if app is None or app.version != version or job.kind.scales or not (job.instances_before and app.wanted):
            return
        if all(each.version >= app.config_version for each in app.instances):
            settings = await self._settings(app)
            stops_first = app.wanted == 1 and (bool(settings.data) or not settings.update.extra)
            serving = any(progress.serves(app, each) for each in app.instances)
            await self._record.save(replaced=True, outage=stops_first or not serving)

    async def _undo(self) -> Sent:
        service, job = self._console.marathon, self.job
        if not job.base:
            return await marathon.remove(service, job.app_id)
        if job.kind.scales:
            return await marathon.scale(service, job.app_id, job.instances_before)
        if not job.makes_release:
            return Sent("", "")
        return await marathon.restore(service, job.app_id, job.base)

    async def _follow_back(self, app: App | None) -> None:
        """Wait until everything is as before."""
        job, journal = self.job, self._record.journal
        worker = await self._crew.revert()
        if await marathon.deployments(self._console.marathon, job.app_id):
            await self._wait_for_marathon(app, "the rollback")
            return
        if worker:
            if self._awaited != worker.id:
                self._awaited = worker.id
                self._record.remember({})
            await self._wait_for_marathon(worker, "the rollback")
            return
        await self._route_back()
        app = await marathon.read(self._console.marathon, job.app_id)  # the rollback may have ended since it was read
        outage = time.time() - job.at if journal.outage else 0.0
        if journal.failure is None:
            end = ends.stopped(job, replaced=journal.replaced, outage=outage)
            await self._record.end(documents.STOPPED, ends.with_shortfall(end, app))
        elif job.kind.restarts and job.secrets and await self._has_new_instances(app):
            await self._record.end(documents.FAILED, ends.half_restarted(job, journal.failure["cause"]))
        else:
            failure = journal.failure
            replaced = journal.replaced or bool(failure.get("replaced"))
            end = ends.rolled_back(job, failure["cause"], failure["advice"], replaced=replaced, outage=outage)
            await self._record.end(documents.ROLLED_BACK, ends.with_shortfall(end, app))

    async def _has_new_instances(self, app: App | None) -> bool:
        crew = await workers.read(self._console, self.job.app, self.job.workers)
        return any(at > self.job.at for at in newer_secrets.launches((app, *crew.values())))

    async def _wait_for_marathon(self, app: App | None, what: str) -> None:
        """Give up if Marathon's deployment makes no progress."""
        journal, patience = self._record.journal, max(self.job.patience, BACK_SECONDS)
        stop = await self._stop_seconds(app)
        now = self._back_progress(app)
        self._record.remember(progress.document(now))
        if progress.overdue(app, now, patience + stop, await self._settings(app) if app else None):
            failure = journal.failure or {"cause": "", "advice": ""}
            reason = f"{what} makes no progress for {exact_duration(patience)} (`update.patience`)"
            end = ends.not_rolled_back(self.job, failure["cause"], failure["advice"], reason)
            await self._record.end(
                documents.FAILED,
                end,
                left=next(iter(app.deployments if app else ()), journal.back or journal.deployment),
            )

    def _back_progress(self, app: App | None) -> progress.Progress:
        at = time.time()
        before = progress.start(self._record.journal.progress)
        seconds, before = progress.elapsed(before, at), replace(before, at=at)
        if app is None:  # its last instances stop
            return replace(before, waited=before.waited + seconds)
        never = math.inf
        return progress.look(app, before, version=app.version, seconds=seconds, patience=never, replaces=True).progress

    # -- parts -------------------------------------------------------------------------------------------------

    async def _settings(self, app: App) -> Application:
        if (key := (app.id, app.version)) not in self._known:
            self._known[key] = (await specs.of_app(self._console, app)).application
        return self._known[key]

    async def _stop_seconds(self, app: App | None) -> float:
        """Return how long an instance may take to stop. Old instances keep the time of their own definition."""
        job = self.job
        if self._stop is None:
            versions = (job.base, self._record.journal.version)
            found = [await specs.of_version(self._console, job.app_id, each) for each in versions]
            live = (await self._settings(app)).update.stop if app else 0
            parts = [part for each in found if each for part in (each, *each.workers().values())]
            self._stop = max([live, *(part.application.update.stop for part in parts)])
        return self._stop

    async def _route_back(self) -> None:
        """Restore the host names from before. A removal changes them only at its end."""
        if self.job.makes_release and self.job.routes is not None:
            await self._route(self.job.routes_before)

    async def _route(self, hosts: Iterable[str]) -> None:
        await router.set_routes(self._console.router, self.job.app_id, list(dict.fromkeys(hosts)))
