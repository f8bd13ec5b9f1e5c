"""Carry out the effects of a change. Only this file and watch/apply.py change the platform."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Awaitable
from typing import Any

from services.console import audit
from services.console.data.agents import AgentError
from services.console.data.move_copy import Copy
from services.console.data.move_state import State
from services.console.data.restore_copy import RestoreCopy
from services.console.data.transfer import Hosts
from services.console.errors import AwayError
from services.console.platform import marathon, router
from services.console.platform.context import Console
from services.console.platform.marathon import App, RejectedError, Sent
from services.console.records import autoscaled, data_hosts, history, running, unreleased
from services.console.records.documents import Job, Json
from services.console.releases import canary_instances, draft, owners, promotion, release_command, seeding
from services.console.rollout import effects
from services.console.rollout.snapshot import Part, Role, Snapshot
from services.console.rollout.watch import machine as watching
from services.console.runs import scheduler
from services.console.runs.run import RELEASE
from services.console.standby import leaving
from services.console.webhooks import messages, outbox
from utopia_lib.model.definition.marathon import run_of

log = logging.getLogger(__name__)


class Applier:
    """The effects of one change. `work`: the long effect of its present step."""

    def __init__(self, console: Console, app: str) -> None:
        self._console, self._hosts = console, Hosts(console.settings, app)
        self.work: asyncio.Task[Json] | None = None
        self._copy: Copy | None = None

    async def apply(self, snapshot: Snapshot, effect: effects.Effect[Any]) -> Any:
        """Return the result, or the error of a refusal. Raise AwayError: then it may have been done, or not."""
        try:
            return await self._apply(snapshot, effect)
        except (RejectedError, router.RouteError, AgentError) as error:
            log.warning("%s: %s was refused: %s", snapshot.job.app, type(effect).__name__, error)
            return error

    async def end_work(self) -> None:
        """Cancel the long effect, if it still runs."""
        if work := self.work:
            self.work = self._copy = None
            work.cancel()
            await asyncio.gather(work, return_exceptions=True)

    async def _apply(self, snapshot: Snapshot, effect: effects.Effect[Any]) -> Any:
        console, job = self._console, snapshot.job
        match effect:
            case effects.AtScheduler():
                return await _at_scheduler(console, job, effect)
            case effects.InRecords():
                return await _in_records(console, job, effect)
            case effects.Route(hosts):
                return await router.set_routes(console.router, job.app_id, list(dict.fromkeys(hosts)))
            case effects.AskHost(method, host, path, seconds):
                return await self._hosts.ask(method, host, path, seconds)
            case effects.LeavePair(gives_up):
                return await leaving.advance(console, job.app, gives_up=gives_up)
            case effects.Long():
                begin = self._copied if isinstance(effect, effects.Copy) else self._measured
                self.work = work = self.work or asyncio.create_task(begin(job, State.of(snapshot.journal)))
                if work.done() and work.exception():  # if the step goes on, its next turn starts the work again
                    self.work = self._copy = None
                result = work.result() if work.done() else None
                return effects.Work(self._copy.news() if self._copy else [], result)
        raise NotImplementedError(type(effect))

    async def _measured(self, job: Job, state: State) -> Json:
        size = state.bytes or 0 if job.kind.restores else (await self._hosts.ask("GET", job.source, "size"))["bytes"]
        await self._hosts.ask("DELETE", job.target, "copies")
        return {"bytes": size, "free": (await self._hosts.ask("GET", job.target, "room", effects.ASK_SECONDS))["free"]}

    async def _copied(self, job: Job, state: State) -> Json:
        hosts = self._hosts
        self._copy = copy = RestoreCopy(hosts, job, state) if job.kind.restores else Copy(hosts, job, state.bytes or 0)
        return {"copy": copy.id, "inode": await copy.run()}


async def _at_scheduler(console: Console, job: Job, effect: effects.AtScheduler[Any]) -> Any:  # noqa: PLR0912
    service = console.marathon
    done: Awaitable[Any]
    match effect:
        case effects.Put(part):
            done = _put(console, job, part)
        case effects.Scale(app_id, instances, overrules=True):
            done = marathon.overrule(service, app_id, {"instances": instances})
        case effects.Scale(app_id, instances):
            done = marathon.scale(service, app_id, instances)
        case effects.Restore(app_id, version, overrules=True):
            done = marathon.overrule(service, app_id, {"version": version})
        case effects.Restore(app_id, version):
            done = marathon.restore(service, app_id, version)
        case effects.Restart(app_id):
            done = marathon.restart(service, app_id)
        case effects.Remove(app_id):
            done = marathon.remove(service, app_id)
        case effects.Discard(app_id):
            done = marathon.discard(service, app_id)
        case effects.Revert(deployment):
            done = marathon.revert(service, deployment)
        case effects.Abandon(deployment):
            done = marathon.abandon(service, deployment)
        case effects.Resize(app, instances):
            done = canary_instances.resize(console, app, instances)
        case effects.Kill(app_id, task):
            done = _kill(console, app_id, task)
        case effects.StartCommand():
            done = scheduler.start(console, job.app, release_command.run_id(job), await _command(console, job))
        case effects.StopRun(run_id):
            done = scheduler.stop(console, job.app, run_id)
        case _:
            raise NotImplementedError(type(effect))
    return await done


async def _put(console: Console, job: Job, part: Part) -> Sent:
    if part.role is Role.MAIN:
        return await marathon.put(console.marathon, part.id, job.definition or {})
    value = await promotion.value(console, job)  # the job has no other definitions, because a ZooKeeper node is small
    if part.role is Role.CANARY:
        return Sent(await canary_instances.create(console, job, value), "")
    own = draft.released(value.workers()[part.name].definition(), job.release, job)
    return await marathon.put(console.marathon, part.id, own)


async def _kill(console: Console, app_id: str, task: str) -> None:
    answer = await console.marathon.request("DELETE", f"/v2/apps{app_id}/tasks/{task}")
    if answer.status not in (200, 404):
        raise AwayError(console.marathon.name, f"HTTP {answer.status} for the stop of {task}")


async def _command(console: Console, job: Job) -> Json:
    application = (await promotion.value(console, job)).application
    if (wanted := application.release) is None:
        raise LookupError(f"{job.app}: the record of release {job.release} has no release command")
    begin = run_of(application, wanted)
    first = await seeding.variables(console, job, application)
    return {
        "kind": RELEASE,
        "by": job.by,
        "app": job.definition,
        **begin,
        "env": {**begin["env"], **wanted.config, **first},
        "timeout": wanted.timeout,
        **({"mem": wanted.memory} if wanted.memory else {}),
    }


async def _in_records(console: Console, job: Job, effect: effects.InRecords[Any]) -> Any:  # noqa: PLR0912
    store = console.store
    match effect:
        case effects.Record(fields):
            await history.change(store, job.app, job.release, **fields)
        case effects.RecordMove():
            await data_hosts.moved(store, job.app, job.source, job.target)
        case effects.RecordRemoval():
            await unreleased.dismiss(store, job.app, await owners.left_secrets(console, job.app))
        case effects.RecordPause():
            await autoscaled.note_pause(store, job)
        case effects.RecordSeed():
            await seeding.succeeded(console, job)
        case effects.Prune():
            await history.prune(store, job.app)
        case effects.BeginWatch(app, is_suspect):
            return await watching.begin(console, job, app, time.time(), is_suspect=is_suspect)
        case effects.CloseLock(scaled):
            return await _close_lock(console, job, scaled)
        case effects.Announce(pause, is_pause=True):
            await outbox.add(console, messages.of_canary(console.settings, job, pause, time.time()), job.at)
        case effects.Announce(end):
            await outbox.add(console, messages.of_deployment(console.settings, job, end), job.at)
        case effects.Audit(by, action, result, details):
            audit.record(by, action, result, app=job.app, release=job.release, **details)
        case effects.Unlock():
            await running.finish(store, job)
        case _:
            raise NotImplementedError(type(effect))
    return None


async def _close_lock(console: Console, job: Job, scaled: App | None) -> bool:
    found = await running.read(console.store, job.app)
    if found is None or found.job != job or job.beside:
        return False
    return await running.change(console.store, found, await promotion.rebased(console, job, scaled) if scaled else job)
