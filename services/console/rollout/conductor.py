"""Conduct all deployments in progress, and the watches after them. Only the leading console does."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time

from services.console.errors import AwayError
from services.console.platform import recovery
from services.console.platform.context import Console
from services.console.platform.endings import Endings
from services.console.records import running, steps, watches
from services.console.records.journals import ReplacedError
from services.console.releases import handover
from services.console.rollout.machine import Machine
from services.console.rollout.watch import machine as watching
from services.console.runs import scheduler

log = logging.getLogger(__name__)

LIST_SECONDS = 2.0  # between checks for new deployments, unless ZooKeeper reports one
_REST_SECONDS = 60.0  # the same, while there is no deployment and no watch
LOOK_SECONDS = 1.0  # between checks of one deployment or watch, unless ZooKeeper or the scheduler reports a change
_LEAST_SECONDS = 0.05  # from one check to the next, however many changes they report
_LOG_SECONDS = 1.5  # for the last lines of a crashed instance to reach the log index, which has no events


async def run(console: Console) -> None:
    """Find new deployments and those of the former leader, until cancelled."""
    tasks: dict[str, asyncio.Task[None]] = {}
    endings = Endings()
    if console.settings.scheduler == scheduler.OURS:
        tasks["events"] = asyncio.create_task(endings.run(console.marathon), name="the scheduler's events")
    try:
        while True:
            try:
                changes = [await console.store.next_change(folder) for folder in (running.FOLDER, watches.FOLDER)]
                await recovery.restored(console)
                apps = await running.apps(console.store)
                watched = await watches.active(console.store)
            except AwayError as error:
                log.warning("deployments wait: %s", error)
                await asyncio.sleep(LOOK_SECONDS)
                continue
            for app in apps:
                if app not in tasks or tasks[app].done():
                    tasks[app] = asyncio.create_task(_conduct(console, app, endings), name=f"deployment of {app}")
            for app, release in watched:
                if (name := f"watch of {app}, release {release}") not in tasks:
                    tasks[name] = asyncio.create_task(_watch(console, app, release, endings), name=name)
            tasks = {app: task for app, task in tasks.items() if not task.done()}
            seconds = LIST_SECONDS if apps or watched else _REST_SECONDS
            await asyncio.wait([*changes, *tasks.values()], timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks.values():
            task.cancel()
        await asyncio.gather(*tasks.values(), return_exceptions=True)


async def _conduct(console: Console, app: str, endings: Endings) -> None:
    """Advance one deployment to its end. An error ends this attempt; the next one continues from the stored state."""
    machine: Machine | None = None
    async with contextlib.AsyncExitStack() as closing:
        while machine is None or not machine.over:
            try:
                began = time.monotonic()
                changes = [endings.next(app), await running.next_change(console.store, app)]
                found = await running.read(console.store, app)
                if found is None or (machine and machine.job.id != found.job.id):
                    return
                mark = await recovery.restored(console)
                restored = mark.backup if mark and found.job.at < mark.at else ""
                if not restored and await handover.take(console, found):
                    continue
                if machine is None:
                    machine = await Machine.begin(console, found.job)
                    closing.push_async_callback(machine.close)
                machine.job, machine.restored = found.job, restored  # a person may have stopped it
                step = steps.of(machine.journal)
                await machine.advance()
                # The original Marathon keeps its moment to show what it has accepted.
                goes_on = steps.of(machine.journal) != step and console.settings.scheduler == scheduler.OURS
                if not (machine.over or goes_on):
                    await _pause([*changes, *machine.work], began, LOOK_SECONDS)
            except AwayError as error:
                log.warning("%s: the deployment waits: %s: %s", app, error, "; ".join(error.lines))
                if machine:
                    with contextlib.suppress(AwayError, ReplacedError):  # the next check finds them again
                        await machine.wait(error)
                await asyncio.sleep(LOOK_SECONDS)
            except ReplacedError:
                log.warning("%s: another console conducts this deployment", app)
                await asyncio.sleep(LOOK_SECONDS)
                return
            except Exception:
                log.exception("%s: the deployment cannot go on", app)
                await asyncio.sleep(10 * LOOK_SECONDS)
                return


async def _pause(changes: list[asyncio.Future[None]], began: float, seconds: float) -> None:
    """Wait for the first change, or for `seconds`. `began`: the last check, in monotonic time."""
    await asyncio.wait(changes, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
    await asyncio.sleep(began + _LEAST_SECONDS - time.monotonic())


async def _watch(console: Console, app: str, release: int, endings: Endings) -> None:
    """Check a release until its watch is over. After an error, `run` starts this again."""
    try:
        async for watch, change in watches.follow(console.store, app, release):
            began = time.monotonic()
            changes = [change, endings.next_failure(app), await running.next_change(console.store, app)]
            if (mark := await recovery.restored(console)) and watch.since < mark.at:
                await watching.abandon(console, watch, f"the platform was restored from the backup {mark.backup}")
                return
            if watch.stays and watch.failure and watch.failure["instance"]:  # no rollback comes before the verdict
                await asyncio.sleep(min(_LOG_SECONDS, watch.failure["at"] + _LOG_SECONDS - time.time()))
            now = time.time()
            await watching.check(console, watch, now)
            left = watch.until - time.time() if now < watch.until else LOOK_SECONDS
            await _pause(changes, began, min(left, LOOK_SECONDS))
    except AwayError as error:
        log.warning("%s: the watch waits: %s: %s", app, error, "; ".join(error.lines))
        await asyncio.sleep(LOOK_SECONDS)
    except Exception:
        log.exception("%s: the watch cannot go on", app)
        await asyncio.sleep(10 * LOOK_SECONDS)
