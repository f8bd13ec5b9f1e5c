"""Gather what explains the state of an application."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable
from typing import TypeVar

from services.console.errors import AwayError, ConsoleError, Exit
from services.console.explain import usage
from services.console.explain.why import Situation
from services.console.platform import marathon, marathon_lists, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import recent, running
from services.console.records.changes import Change, changes
from services.console.records.documents import LIVE, Release
from services.console.records.facts import RELEASE

T = TypeVar("T")


class StartingError(ConsoleError):
    """Marathon does not know the application yet: its first release is starting."""

    def __init__(self, name: str, release: int) -> None:
        what = f"the first release of {name} is starting"
        super().__init__(what, status=Exit.IN_PROGRESS, http=404, next_steps=("try again in a second",))
        self.release = release


async def existing(console: Console, name: str) -> App:
    """Return the application TEAM/NAME. Raise AwayError, StartingError, and ConsoleError if it does not exist."""
    app = await marathon_lists.app(console, f"/{name}")
    if app is None and (job := await running.job_of(console.store, name)):
        raise StartingError(name, job.release)
    if app is None:
        raise ConsoleError(
            f"{name} does not exist on {console.settings.environment}",
            status=Exit.INVALID,
            http=404,
            next_steps=("utopia status --all    list your applications",),
        )
    return app


async def gather(console: Console, name: str) -> Situation:
    """Return the situation of TEAM/NAME. Raise ConsoleError. Sources that only help may be away."""
    app, queue, releases, job, starts = await asyncio.gather(
        existing(console, name),
        marathon_lists.queue(console, f"/{name}"),
        recent.read(console, name),
        running.job_of(console.store, name),
        usage.starts(console, f"/{name}"),
    )
    live = live_release(app, releases)
    previous = next((each for each in releases if live and each.release < live.release and each.result == LIVE), None)
    return Situation(
        app=app,
        now=time.time(),
        queue=queue,
        agents=await _optional(mesos.usable(console, app.definition)) if queue else None,
        release=live,
        previous=previous,
        changes=await _changes(console, app, previous) if previous else (),
        deploying=job.release if job else None,
        starts=starts,
    )


def live_release(app: App, releases: list[Release]) -> Release | None:
    """Return the record of the release that the live definition names."""
    return next((each for each in releases if str(each.release) == app.labels.get(RELEASE)), None)


async def _changes(console: Console, app: App, previous: Release) -> list[Change]:
    definition = await _optional(marathon.version(console.marathon, app.id, previous.version))
    return changes(definition, app.definition) if definition else []


async def _optional(answer: Awaitable[T]) -> T | None:
    """Return None if the service does not answer."""
    try:
        return await answer
    except AwayError:
        return None
