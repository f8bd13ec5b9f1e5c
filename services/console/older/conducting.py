"""Keep the classes and functions with which 0.2.0 to 0.4.0 conducted changes. Each calls the state machine.

moved.py leads their modules here.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import Any

from services.common.zookeeper.restore_mark import Mark
from services.console.data.transfer import Hosts
from services.console.errors import AwayError
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records.documents import Job, Json
from services.console.records.progress import Event, Failed, Progress
from services.console.records.steps import BACK, ENDED, NEW, REVERTING, SENDING, SETTLING, WATCHING
from services.console.rollout import conductor, observe
from services.console.rollout.decide import command, ending, parts, settling
from services.console.rollout.decide.move import MoveError, swap_path
from services.console.rollout.decide.turn import Turn
from services.console.rollout.machine import Machine
from services.console.rollout.observe import active_runs
from services.console.rollout.snapshot import Role, T
from services.console.sets import conduct as sets

__all__ = ["BACK", "ENDED", "NEW", "REVERTING", "SENDING", "WATCHING", "MoveError", "active_runs", "swap_path"]
# ruff: noqa: ARG001, ARG002  # old calls still pass these arguments


class Recorder(Machine):
    """A machine whose journal a caller can also write."""

    driver: Deployment | None = None  # the conductor calls it instead of the machine

    async def advance(self) -> None:
        await (self.driver.advance() if self.driver else super().advance())

    def remember(self, progress: Json, **changes: Any) -> None:
        """Keep the progress in memory only."""
        self.journal = replace(self.journal, progress=progress, **changes)

    async def save(self, events: Iterable[Event] = (), **changes: Any) -> None:
        """Store changes together with their events."""

        def rule(turn: Turn) -> None:
            turn.say(*events)
            turn.store(**changes)

        await self.turn(rule, reads=False)

    async def end(self, result: str, end: Json, events: Iterable[Event] = (), left: str = "") -> None:
        """Store the end, and unlock the application."""
        await self.save(events)
        await self.turn(lambda turn: ending.end(turn, result, end, left, is_cut_short=True), reads=False)
        await self.unlock()

    async def unlock(self) -> None:
        """Record the result, and unlock the application."""
        await self.turn(ending.unlock)


class MoveRecorder(Recorder):
    """Keeps the first result until the move has settled."""

    async def end(self, result: str, end: Json, events: Iterable[Event] = (), left: str = "") -> None:
        if self.journal.step == SETTLING:
            await super().end(result, end, events, left)
        else:
            await self.save(
                events, step=SETTLING, move={**self.journal.move, "result": result, "end": end, "left": left}
            )


async def _follow(recorder: Recorder, rule: Callable[[Turn], T]) -> T:
    """Return the result of one rule, after all turns that are due at once."""
    results: list[T] = []
    while await recorder.turn(lambda turn: results.append(rule(turn))):
        if recorder.journal.step == ENDED:
            await recorder.unlock()
            break
    return results[-1]


class Deployment:
    """`advance` does what is due, until the recorder's `over` is true."""

    def __init__(self, console: Console, recorder: Recorder) -> None:
        self._record = recorder

    @property
    def job(self) -> Job:
        """Return what was requested."""
        return self._record.job

    async def wait(self, error: AwayError) -> None:
        """Report a service that does not answer."""
        await self._record.wait(error)

    async def advance(self) -> None:
        """Check the state, and do the next step."""
        await Machine.advance(self._record)


class Canary(Deployment):
    """A deployment that begins as a canary."""


class Move(Deployment):
    """A deployment that moves data."""


class Restore(Move):
    """A deployment that restores data."""


class Ending:
    """The last step of a move."""

    def __init__(self, console: Console, recorder: Recorder, hosts: Hosts) -> None:
        self._record = recorder

    async def advance(self) -> None:
        """Do the next part."""
        await _follow(self._record, settling.settle)


class RestoreEnding(Ending):
    """The last step of a restore."""


@dataclass(slots=True)
class Look:
    """The result of one check of all workers. `left`: a deployment of theirs that goes on in Marathon."""

    events: list[Event] = field(default_factory=list)
    live: bool = True
    failed: Failed | None = None
    left: str = ""


class Crew:
    """The workers that a job changes."""

    def __init__(self, console: Console, recorder: Recorder) -> None:
        self._record = recorder

    async def advance(self) -> Look:
        """Send what was not sent yet, and check each worker once."""

        def rule(turn: Turn) -> Look:
            workers, seen = turn.parts(Role.WORKER), len(turn.journal.events)
            for each in workers:
                parts.recognize(turn, each)
            looks = [parts.advance(turn, each) for each in workers]
            return Look(
                [Event(each["text"], tuple(each["lines"])) for each in turn.journal.events[seen:]],
                all(each.live for each in looks),
                next((each.failed for each in looks if each.failed), None),
                next((one for each in workers if each.app for one in each.app.deployments), ""),
            )

        return await _follow(self._record, rule)

    async def revert(self) -> App | None:
        """Return each worker to its state before the job. Return one that is still on its way, or None."""
        left = await _follow(self._record, lambda turn: [p for p in turn.parts(Role.WORKER) if parts.revert(turn, p)])
        return (left[0].app or App(left[0].id, {"instances": 0}, "", "")) if left else None

    async def dropped(self, stop: float) -> bool:
        """Remove the workers that are no longer wanted. Return whether they are gone, or had their time to stop."""
        return await _follow(self._record, lambda turn: parts.drop(turn, stop))


Begin = Callable[[Console, Job], Awaitable[tuple[Recorder, Deployment]]]


async def begin_deployment(console: Console, job: Job) -> tuple[Recorder, Deployment]:
    """Return the record of a job, and what conducts it."""
    recorder = await (MoveRecorder if job.target else Recorder).begin(console, job)
    kind = Restore if job.kind.restores else Move if job.target else Canary if job.canary else Deployment
    return recorder, kind(console, recorder)


begin = begin_deployment


async def run(console: Console, begin: Begin = begin_deployment) -> None:
    """Conduct all deployments and sets, until cancelled."""

    async def driven(console: Console, job: Job) -> Machine:
        recorder, driver = await begin(console, job)
        recorder.driver = driver
        return recorder

    async with asyncio.TaskGroup() as group:
        group.create_task(sets.run(console))
        await conductor.run(console, driven)


async def advance(console: Console, record: Recorder, app: App | None) -> None:
    """Start or check the release command."""
    await _follow(record, command.run)


async def end(console: Console, job: Job, mark: Mark) -> None:
    """End a deployment that was in progress when a restored backup was taken."""
    machine = await Machine.begin(console, job)
    machine.restored = mark.backup
    await machine.advance()


async def reason(console: Console, app: App, before: Progress, now: Progress) -> list[Event]:
    """Return why no host can run the next instance, if that is new."""
    event = await observe.shortage(console, app) if parts.is_slow(before, now) else None
    if event is None or event.text in now.reported:
        return []
    now.reported.append(event.text)
    return [event]
