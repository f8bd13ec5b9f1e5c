"""Watch a release after its deployment. If it fails, correct its record and roll it back.

Each check starts from ZooKeeper, Marathon and the log index, so any leader can do the next one. The rollback is an
ordinary one: it passes the same checks, and keeps the number of instances.
"""

from __future__ import annotations

import logging
import time
from dataclasses import asdict, replace

from services.console import audit
from services.console.errors import AwayError, ConsoleError, Exit
from services.console.explain import evidence
from services.console.explain.visit.texts import with_fault
from services.console.logs.last import last_lines
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.marathon import App, short_id
from services.console.records import history, running, specs, watches, workers
from services.console.records.documents import FAILED, LIVE, ROLLED_BACK, Job, Json, Release
from services.console.records.facts import RELEASE
from services.console.records.progress import serves
from services.console.records.watches import PLATFORM, Watch
from services.console.releases import blame, ends, requests, verdicts
from services.console.releases.request import Request
from services.console.webhooks import messages, outbox

log = logging.getLogger(__name__)

LATE = 600.0  # s after the end of a watch. Later, a rollback would be a surprise


async def begin(console: Console, job: Job, app: App, now: float) -> Json | None:
    """Start the watch of a release that is live now, and return its announcement, if it has one. Raise AwayError."""
    if not (job.makes_release and job.watch and (app.wanted or job.workers)):
        return None
    crew = await workers.read(console, job.app, job.workers)
    end = ends.live(job, now - job.at)
    watch = Watch(
        app=job.app,
        release=job.release,
        began=job.at,
        since=now,
        seconds=job.watch,
        previous=job.previous,
        stays=await _stays(console, job),
        known_exit=app.failure.task if app.failure else "",
        workers={name: each.failure.task if each.failure else "" for name, each in crew.items()},
        hosts=sorted({each.host for each in app.instances}),
        url=end["url"],
        undo=end["undo"],
    )
    await watches.save(console.store, watch)
    return verdicts.announced(watch)


async def _stays(console: Console, job: Job) -> str:
    """Return why a failure must not roll this release back, or an empty text."""
    if not job.rolls_back:
        return "you asked for that"
    if job.kind.returns:
        return "it is a rollback itself"
    return await _no_target(console, job.app, job.previous)


async def _no_target(console: Console, app: str, release: int | None) -> str:
    """Return why the previous release is none to return to, or an empty text."""
    previous = await history.read(console.store, app, release) if release else None
    if previous is None:
        return "there is no earlier release"
    return "" if previous.result == LIVE else f"release {previous.release} before it has failed, too"


async def check(console: Console, watch: Watch, now: float) -> None:
    """Do the next step of a watch. The last one deletes it. Raise AwayError."""
    store = console.store
    job = await running.job_of(store, watch.app)
    if job and job.makes_release and job.release == watch.release:  # its deployment has not stored its result yet
        return
    record = await history.read(store, watch.app, watch.release)
    if record is None or record.verdict or (record.result != LIVE and watch.failure is None):
        await watches.finish(store, watch)
        return
    app = await marathon.read(console.marathon, f"/{watch.app}")
    if watch.failure is None:
        verdict = await _judge(console, watch, app, now, busy=job is not None)
    else:
        if record.result == LIVE:
            await history.change(store, watch.app, watch.release, result=FAILED)
        verdict = None if job else await _roll_back(console, watch, record, app, now)
    if verdict:
        await _end(console, watch, with_fault(verdict, record.visit), now)


async def abandon(console: Console, watch: Watch, reason: str) -> None:
    """End a watch without a rollback, whatever it has seen. Raise AwayError."""
    verdict = verdicts.not_rolled_back(watch, reason) if watch.failure else verdicts.undecided(watch, reason)
    await _end(console, watch, verdict, time.time())


def _runs(app: App, watch: Watch) -> bool:
    """Return whether the watched release is still the one that should run."""
    return app.labels.get(RELEASE) == str(watch.release) and (app.wanted > 0 or bool(watch.workers))


async def _judge(console: Console, watch: Watch, app: App | None, now: float, *, busy: bool) -> Json | None:
    """Store a failure, or return the verdict when it is due. `busy`: a person changes the application."""
    if now > watch.until + LATE:
        return verdicts.undecided(watch, "the platform could not check it in time")
    if app is None:
        return verdicts.undecided(watch, f"{watch.app} was removed")
    # Requests can also fail because of a later change, for example while an application with `data` restarts.
    alone = _runs(app, watch) and not await _replaced_instances(console, watch, app)
    traffic = await blame.requests(console, watch, now) if alone else blame.Traffic("requests were not compared")
    if failed := await blame.crash(console, watch, app) or traffic.failed:
        await watches.save(console.store, replace(watch, failure={**asdict(failed), "at": now}))
        return None
    if now < watch.until and (busy or _runs(app, watch)):  # the next release may fail, and this one return
        return None
    if not _runs(app, watch):
        return verdicts.undecided(watch, "another release follows it" if app.wanted else f"{watch.app} was stopped")
    app = await evidence.seen(console, app)
    serving = busy or not app.wanted or any(serves(app, each) for each in app.instances)
    return verdicts.passed(watch, traffic.text) if serving else verdicts.down(watch, traffic.text)


async def _replaced_instances(console: Console, watch: Watch, app: App) -> bool:
    """Return whether a restart or another deployment has followed the release's own."""
    record = await history.read(console.store, watch.app, watch.release)
    later = [number for number in await history.numbers(console.store, watch.app) if number > watch.release]
    started = any(each.version or each.canary for each in await history.latest(console.store, watch.app, len(later)))
    return record is None or started or app.config_version > record.version


async def _roll_back(console: Console, watch: Watch, record: Release, app: App | None, now: float) -> Json | None:
    """Start the rollback, or return the verdict if it is over or impossible."""
    if copy := await _rollback_of(console, watch):
        if copy.result == LIVE:
            return verdicts.rolled_back(watch, copy.release, data=await _data(console, watch.app, record, copy))
        return verdicts.not_rolled_back(watch, f"the return to release {watch.previous} has failed")
    if app is None or not _runs(app, watch):
        return verdicts.not_rolled_back(watch, "it was replaced, stopped or removed in the meantime")
    # The watch of the previous release may have ended after this one began.
    if stays := watch.stays or await _no_target(console, watch.app, watch.previous):
        return verdicts.not_rolled_back(watch, stays)
    if now > watch.until + LATE:
        return verdicts.not_rolled_back(watch, "the rollback could not start in time")
    return await _start_rollback(console, watch, app)


async def _rollback_of(console: Console, watch: Watch) -> Release | None:
    """Return the platform's later copy of the previous release, if its deployment has ended."""
    releases = await history.latest(console.store, watch.app)
    origin = next((each.copy_of or each.release for each in releases if each.release == watch.previous), None)
    later = (each for each in reversed(releases) if each.release > watch.release and each.result)
    return next((each for each in later if (each.by, each.copy_of) == (PLATFORM, origin)), None)


async def _start_rollback(console: Console, watch: Watch, app: App) -> Json | None:
    """Return the verdict if the rollback is refused."""
    why = f"release {watch.release} failed after it was live"
    request = Request(do="rollback", release=watch.previous, why=why, base=app.version)
    try:
        started = await requests.start(console, watch.app, request, PLATFORM, may_stop=False)
    except AwayError:
        raise
    except ConsoleError as error:
        busy = error.status == Exit.IN_PROGRESS or await running.job_of(console.store, watch.app)
        found = await marathon.read(console.marathon, app.id)  # if it was scaled meanwhile, decide again
        return None if busy or (found and found.version != app.version) else verdicts.not_rolled_back(watch, error.what)
    return None if started.started else verdicts.not_rolled_back(watch, f"release {watch.previous} is the same")


async def _data(console: Console, app: str, failed: Release, copy: Release) -> str:
    """Return what a rollback has done with the data of the failed release, if it had any."""
    before, after = [await specs.of_release(console, app, each) for each in (failed, copy)]
    if before is None or not before.application.data:
        return ""
    if after and after.application.data and after.host == before.host:
        return f"the data folder stays as release {failed.release} left it"
    return f"what release {failed.release} wrote stays behind on {before.host}: see `utopia data list`"


async def _end(console: Console, watch: Watch, verdict: Json, now: float) -> None:
    result = LIVE
    if watch.failure:
        result = ROLLED_BACK if verdict["status"] == Exit.ROLLED_BACK else FAILED
        if task := watch.failure["instance"]:
            verdict = {**verdict, "log": await last_lines(console, watch.app, task), "log_of": short_id(task)}
    verdict = {**verdict, "result": result, "seconds": round(now - watch.began, 1), "left": ""}
    await outbox.add(console, messages.of_verdict(console.settings, watch, verdict), watch.began)  # before it is over
    await history.change(console.store, watch.app, watch.release, result=result, verdict=verdict)
    if watch.failure:
        cause = watch.failure["cause"]
        audit.record(
            PLATFORM, "deploy", result, app=watch.app, release=watch.release, why=cause, seconds=verdict["seconds"]
        )
    await watches.finish(console.store, watch)
    log.info("%s: watch of release %d: %s", watch.app, watch.release, result)
