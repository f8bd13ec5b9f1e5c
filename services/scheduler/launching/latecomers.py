"""Adopt the newer tasks of agents that were out of reach during a restore."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping

from services.scheduler.definitions.app import App
from services.scheduler.instances.instance import instance_of_task
from services.scheduler.instances.registry import Registry
from services.scheduler.launching.queue import LaunchQueue
from services.scheduler.launching.strays import Strays
from services.scheduler.mesos.client import MesosClient, MesosError
from services.scheduler.recovery import survey, tasks
from services.scheduler.storage.adoption import Adoption

log = logging.getLogger(__name__)

_RETRY = 2.0  # seconds


class Latecomers:
    """`run()` works until it is cancelled. `adoption`: of the last restore, if there was one."""

    def __init__(
        self,
        adoption: Adoption | None,
        mesos: MesosClient,
        registry: Registry,
        *,
        queue: LaunchQueue,
        strays: Strays,
        apps: Callable[[], Mapping[str, App]],
    ) -> None:
        self._at = adoption.at if adoption else ""
        self._compared = frozenset(adoption.agents if adoption else ())
        self._stored = frozenset(adoption.away if adoption else ())
        self._mesos = mesos
        self._registry = registry
        self._queue = queue
        self._strays = strays
        self._apps = apps
        self._doubtful: set[str] = set()  # task ids
        self._work = asyncio.Event()

    def take(self, task_id: str, agent_id: str) -> bool:
        """Take over an unknown task that the backup may lack. Return False if it was certainly given up."""
        if not self._at or agent_id in self._compared or task_id in self._stored:
            return False
        self._doubtful.add(task_id)
        self._work.set()
        return True

    async def run(self) -> None:
        """Ask Mesos when these tasks began."""
        while True:
            await self._work.wait()
            self._work.clear()
            try:
                await self._decide(set(self._doubtful))
            except (survey.UncertainError, MesosError) as error:
                log.warning("%d unknown tasks keep running for now: %s", len(self._doubtful), error)
                self._work.set()
                await asyncio.sleep(_RETRY)

    async def _decide(self, task_ids: set[str]) -> None:
        found = await survey.take(self._mesos.read)
        running = found.tasks(self._mesos.framework_id)
        for task_id in task_ids & running.keys():
            task = running[task_id]
            known = self._registry.get(instance_of_task(task_id))  # Marathon may have restarted it as another task
            if tasks.began(task) >= self._at or (known is not None and known.task_id != task_id):
                log.warning("task %s runs and is not known: it is killed", task_id)
                await self._mesos.kill(task_id, task["slave_id"])
                continue
            # An application that was deployed after the restore does not get its old tasks back.
            apps = {name: app for name, app in self._apps().items() if app.last_config_change_at < self._at}
            instance = tasks.newer(task, found.agents[task["slave_id"]], apps)
            if known is None:
                log.warning("task %s is newer than the backup: it is adopted", task_id)
                self._queue.purge(instance.app_id)  # its replacement may wait there
                self._registry.add(instance)
            self._strays.note(task_id, runs=False)
            await self._mesos.reconcile([(task_id, instance.agent_id)])  # it may have ended since the master's answer
        self._doubtful -= task_ids
