"""Keep the hosts and the record of their folders in step, and end a loss. This uses only Marathon's own API."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Container, Hashable
from dataclasses import dataclass

from services.console.data import agents, departures
from services.console.errors import AwayError, ConsoleError
from services.console.platform import marathon, marathon_lists, recovery
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import folders, migration, running
from utopia_lib.model.definition import labels
from utopia_lib.service.slowness import stretched

log = logging.getLogger(__name__)

LOOK_SECONDS = 5.0
BUSY_SECONDS = 1.0  # during deployments, because a first start may wait for its record
ALL_SECONDS = 60.0  # between lists of all applications: older releases and other tools set no label
LEAST_PAUSE, MOST_PAUSE = 10.0, 300.0  # s between requests about one folder. Each starts a program on its host
_ANSWER_SECONDS = stretched(30.0)


@dataclass(slots=True)
class _Folder:
    state: Hashable = None  # of the instances, at the last request
    due: float = 0.0
    pause: float = LEAST_PAUSE
    is_lost: bool = False
    is_asked: bool = False


async def run(console: Console) -> None:
    """Exchange each record when its instances change, and then ever more rarely, until cancelled."""
    if console.settings.agents is None:
        return
    known: dict[str, _Folder] = {}
    turns: dict[str, asyncio.Semaphore] = {}  # by host, which accepts only 32 connections of one caller
    listed = -math.inf
    async with asyncio.TaskGroup() as group:
        while True:
            try:
                change = await console.store.next_change(running.FOLDER)
                is_busy = bool(busy := await running.apps(console.store))
                await recovery.restored(console)
                apps = {each.id: each for each in await marathon_lists.labelled(console, labels.ALONE)}
                pause = LOOK_SECONDS if apps else ALL_SECONDS  # the first one comes with a deployment
                if time.monotonic() - listed >= ALL_SECONDS:
                    apps = await _unlabelled(console, apps) | apps
                    known, listed = {name: known[name] for name in known.keys() & apps.keys()}, time.monotonic()
                apps |= await _coming(console, [name for name in busy if f"/{name}" not in apps])
            except AwayError as error:
                log.warning("the check of data folders waits: %s", error)
                await asyncio.sleep(LOOK_SECONDS)
                continue
            for app in apps.values():
                if _take_if_due(folder := known.setdefault(app.id, _Folder()), app):
                    group.create_task(_check(console, app, folder, turns))
            await asyncio.wait([change], timeout=0 if is_busy else pause - BUSY_SECONDS)
            await asyncio.sleep(BUSY_SECONDS)


async def accept(console: Console, app: App, *, may_be_empty: bool) -> bool:
    """Give up the lost data, and let the application start now. Return whether any was lost. Raise ConsoleError."""
    answer = await folders.exchange(console, app, "DELETE", agents.patience(), may_be_empty=may_be_empty)
    if other := answer.get("moved_to"):  # the team has chosen this copy, so that one is stale now
        await departures.mark(console, app.id[1:], other, folders.host_of(app))
    if folders.stays_down(app, answer):
        if answer.get("missing") and any(each.running for each in app.instances):  # it writes to deleted files
            await _delete(console, f"/v2/apps{app.id}/tasks")
        await _delete(console, f"/v2/queue{app.id}/delay")
    return bool(answer["lost"])


async def _unlabelled(console: Console, labelled: Container[str]) -> dict[str, App]:
    """Return the other applications. Only its instances show the host of one that names none."""
    listed = (marathon.parse(each) for each in await marathon_lists.apps(console) if each["id"] not in labelled)
    apps = {each.id: each for each in listed}
    for app in list(apps.values()):
        if migration.writes_data(app.id[1:], app.definition) and not folders.host_of(app):
            apps[app.id] = await marathon_lists.app(console, app.id) or app
    return apps


async def _coming(console: Console, names: list[str]) -> dict[str, App]:
    """Return those that a deployment gives `data`. Their release command starts before the scheduler has that."""
    jobs = [job for name in names if (job := await running.job_of(console.store, name))]
    return {
        job.app_id: marathon.parse({**job.definition, "id": job.app_id, "version": job.id})
        for job in jobs
        if job.definition and migration.writes_data(job.app, job.definition)
    }


def _take_if_due(folder: _Folder, app: App) -> bool:
    state = (app.version, frozenset((each.id, each.healthy) for each in app.instances))
    if folder.is_asked or (state == folder.state and time.monotonic() < folder.due):
        return False
    folder.pause = min(folder.pause * 2, MOST_PAUSE) if state == folder.state else LEAST_PAUSE
    folder.state, folder.is_asked = state, True
    return True


async def _check(console: Console, app: App, folder: _Folder, turns: dict[str, asyncio.Semaphore]) -> None:
    try:
        if not (host := folders.host_of(app)):
            return
        if app.wanted and not any(each.running for each in app.instances):
            folder.pause = LEAST_PAUSE  # it may wait for its record, or for its disk
        async with turns.setdefault(host, asyncio.Semaphore(2)):
            answer = await folders.exchange(console, app, "GET", _ANSWER_SECONDS)
        if (is_lost := answer["lost"]) and not folder.is_lost:
            state = "is stale" if answer.get("moved_to") else "was lost"
            log.warning("%s: its data folder on %s %s", app.id[1:], host, state)
        elif folder.is_lost and not is_lost and not app.instances:
            await _delete(console, f"/v2/queue{app.id}/delay")
        folder.is_lost = is_lost
        # With `moved_to`, ZooKeeper was restored, and another host is the right one.
        if not answer.get("moved_to") and not await departures.catch_up(console, app.id[1:], host):
            folder.pause = LEAST_PAUSE  # the former host must learn it soon after its return
    except ConsoleError as error:
        log.info("%s: its data folder is not checked: %s: %s", app.id[1:], error.what, error.cause)
    except Exception:  # one odd definition must not end the leader's term
        log.exception("%s: its data folder cannot be checked", app.id[1:])
    finally:
        folder.due, folder.is_asked = time.monotonic() + folder.pause, False


async def _delete(console: Console, path: str) -> None:
    answer = await console.marathon.request("DELETE", path)
    if answer.status not in (200, 204, 404):
        raise AwayError(console.marathon.name, f"it answered with status {answer.status}", changing=True)
