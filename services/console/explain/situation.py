"""Gather what explains the state of an application."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable
from typing import TypeVar

from services.console.errors import AwayError, ConsoleError, Exit
from services.console.explain import evidence, lost_data, memory_kills, restarts, risks, serving, usage
from services.console.explain import lost_host as explain_lost_host
from services.console.explain.databases import advice
from services.console.explain.why import Situation
from services.console.logs.attribution import Attribution
from services.console.platform import drains, marathon_lists, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import journals, recent, running, sets, specs, unreleased
from services.console.records.changes import differences
from services.console.records.documents import FAILED, LIVE, ROLLED_BACK, Release
from services.console.records.facts import RELEASE
from services.console.records.watches import PLATFORM
from services.console.rules import way_back

T = TypeVar("T")


class StartingError(ConsoleError):
    """Marathon does not know the application yet: its first release is starting."""

    def __init__(self, name: str, release: int) -> None:
        what = f"{'the first release' if release == 1 else f'release {release}'} of {name} is starting"
        super().__init__(what, status=Exit.IN_PROGRESS, http=404, next_steps=("try again in a second",))
        self.release = release


async def existing(console: Console, name: str) -> App:
    """Return the application TEAM/NAME. Raise AwayError, StartingError, and ConsoleError if it does not exist."""
    app = await marathon_lists.app(console, f"/{name}")
    if app is None and (job := await running.job_of(console.store, name)):
        if job.kind.removes:
            raise ConsoleError(f"{name} is being removed", status=Exit.INVALID, http=404)
        raise StartingError(name, job.release)
    if app is None and (own := (await sets.queued(console.store)).get(name)):
        steps = ("utopia status --all    see how far the set is", f"utopia rollback --stop-set {own}    stop it")
        raise ConsoleError(f"{name} waits for its turn in a set", status=Exit.IN_PROGRESS, http=404, next_steps=steps)
    if app is None:
        unreleased.refuse(name, await recent.read(console, name))
        raise ConsoleError(
            f"{name} does not exist on {console.settings.environment}",
            status=Exit.INVALID,
            http=404,
            next_steps=("utopia status --all    list your applications",),
        )
    return app


async def observed(console: Console, name: str) -> App:
    """Return the application with what the edges know about its instances. Raise what `existing` does."""
    return await evidence.seen(console, await existing(console, name))


async def gather(console: Console, name: str) -> Situation:
    """Return the situation of TEAM/NAME. Raise ConsoleError. Sources that only help may be away."""
    app, queue, releases, active, failing = await asyncio.gather(
        observed(console, name),
        marathon_lists.queue(console, f"/{name}"),
        recent.read(console, name),
        running.read(console.store, name),
        evidence.failing(console),
    )
    job = active.job if active and not active.is_steady else None
    live = live_release(app, releases)
    newest = (live.copy_of or live.release) if live else 0  # as `rollback` does: never forward to what was left
    previous = next((each for each in releases if each.release < newest and each.result == LIVE), None)
    spec = await specs.live(console, app, live)
    # With `replaced`, other registries are not queried: pages request this every second.
    obstacles = await way_back.obstacles_from(console, spec, [previous], replaced=spec) if previous else {}
    before = await _optional(specs.of_release(console, spec.application.id, previous)) if previous else None
    asked = next((each for each in releases if each.by != PLATFORM), None)
    undone = asked if asked and asked.result == ROLLED_BACK else None
    failed = live and live.result == FAILED and not job
    failure = serving.failure(app, live, await serving.releases(Attribution(console, name), app)) if failed else ""
    if not (undone or failure):
        undone = serving.last_failed(releases)
    lost_host, loss, last_output, starts, killed_ago, undone_kill = await asyncio.gather(
        explain_lost_host.problem(console, app),  # on a dead host, each takes its whole time
        lost_data.find(console, app),
        evidence.last_output(console, app),
        usage.starts(console, app.id, restarts.counted_seconds(app, time.time())),
        memory_kills.recent(console, app),
        memory_kills.in_release(console, name, undone) if undone else asyncio.sleep(0, result=False),
    )
    return Situation(
        failure=failure,
        may_return=not obstacles and not advice.switches_data(spec, before),
        undone=undone,
        undone_cause=await _cause(console, name, undone) if undone else "",
        undone_kill=undone_kill,
        killed_ago=killed_ago,
        app=app,
        settings=spec.application,
        now=time.time(),
        queue=queue,
        agents=await _optional(mesos.usable(console, app.definition)) if queue else await _agents(console, app),
        release=live,
        previous=previous,
        changes=differences(before, spec) if before else (),
        deploying=job.release if job else None,
        stopped_for=job.do if job and job.target and job.instances_before else "",
        starts=starts,
        failing=failing.get(name),
        unrouted=await evidence.unrouted(console, app, spec.application),
        drains=await drains.known(console),
        broken_hosts=await drains.failing(console),
        has_backups=console.settings.backup is not None,
        loss=loss,
        lost_host=lost_host,
        last_output=last_output,
        lost_image=live is not None and any([await evidence.lost_image(console, each) for each in sorted(spec.images)]),
    )


async def _agents(console: Console, app: App) -> list[mesos.Agent] | None:
    """Return the agents if the advice about a single host needs them. That is not worth waiting for Mesos."""
    if not risks.one_host(app):
        return None
    try:
        async with asyncio.timeout(evidence.SECONDS):
            return await mesos.usable(console, app.definition)
    except (AwayError, TimeoutError):
        return None


def live_release(app: App, releases: list[Release]) -> Release | None:
    """Return the record of the release that the live definition names."""
    return next((each for each in releases if str(each.release) == app.labels.get(RELEASE)), None)


async def _cause(console: Console, name: str, release: Release) -> str:
    """Return why a release failed, during its deployment or in the watch after it."""
    end = release.verdict
    if end is None and (journal := await journals.of_release(console.store, name, release.release)):
        end = journal.end
    return str(((end or {}).get("error") or {}).get("cause", ""))


async def _optional(answer: Awaitable[T]) -> T | None:
    """Return None if the service does not answer."""
    try:
        return await answer
    except AwayError:
        return None
