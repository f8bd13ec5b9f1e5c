"""Find evidence against a release that is watched: a crash, or a jump in failed requests."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from services.console.errors import AwayError
from services.console.explain import error_rates, traffic
from services.console.explain.error_rates import Requests
from services.console.logs import gaps
from services.console.logs.attribution import Attribution
from services.console.phrases import joined
from services.console.platform import mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import failures, history, workers
from services.console.records.documents import LIVE
from services.console.records.progress import Failed
from services.console.records.watches import Watch

BEFORE = 300.0  # s before the deployment, whose requests are the measure
EARLIEST = 10.0  # s of requests for a verdict before the end, so that one burst does not decide


class Traffic(NamedTuple):
    """What is known about the requests, and the failure that they prove."""

    text: str = ""
    failed: Failed | None = None


async def crash(console: Console, watch: Watch, app: App) -> Failed | None:
    """Return the failure if an instance of the release has ended by its own fault."""
    if failed := await crash_of(console, watch.release, app, watch.known_exit):
        return failed
    for name, worker in (await workers.read(console, watch.app, watch.workers)).items():
        if failed := await crash_of(console, watch.release, worker, watch.workers[name]):
            return replace(failed, text=f"{name}: {failed.text}", cause=f"{name}: {failed.cause}")
    return None


async def crash_of(console: Console, release: int, app: App, known_exit: str) -> Failed | None:
    """Return the crash of a release in one process, unless it is that of the task `known_exit`."""
    last = app.failure
    if last is None or last.task == known_exit or not failures.is_crash(last):
        return None
    if await Attribution(console, app.id.strip("/")).release(last.version) != release:
        return None
    if last.state == "TASK_KILLED" and await mesos.silent(console, [last.host]):  # checks fail on a dead host, too
        return None
    cause = failures.explain(last)
    return Failed(cause.text, cause.cause, cause.advice, last.task)


async def requests(console: Console, watch: Watch, now: float) -> Traffic:
    """Compare the requests since the release is live with those before its deployment."""
    over = now >= watch.until
    if not over and now < watch.since + EARLIEST:
        return Traffic()
    try:
        since = await traffic.between(console, watch.app, watch.since, watch.until)
        before = await _before(console, watch) if since.failed else Requests()
    except AwayError as error:
        return Traffic(f"requests were not checked ({gaps.unanswered(error)})")
    if not error_rates.jumped(before, since, error_rates.SLIGHT if over else error_rates.GRAVE):
        if over and (reason := await gaps.reason(console, "access", watch.since)):
            return Traffic(f"requests were not checked ({reason})")
        return Traffic(str(since) if since.total else "no requests")
    if lost := await mesos.silent(console, watch.hosts):
        return Traffic(f"{since} while the platform had no contact with {joined(lost)}")
    cause = f"{since}; before the deployment, {before}" if before.total else str(since)
    return Traffic(str(since), Failed(str(since), cause))


async def _before(console: Console, watch: Watch) -> Requests:
    """Return the last requests of the previous release. A failed one is no measure: a second attempt would pass."""
    previous = await history.read(console.store, watch.app, watch.previous) if watch.previous else None
    if previous is None or previous.result != LIVE:
        return Requests()
    since = max(watch.began - BEFORE, previous.at + previous.seconds)
    return await traffic.between(console, watch.app, since, watch.began)
