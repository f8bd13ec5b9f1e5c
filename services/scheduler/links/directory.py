"""Keep which tasks each agent has, and which agents call each application.

The work for a change grows with the agents that call the changed application, and not with other applications.
"""

from __future__ import annotations

import asyncio
import hashlib
import socket
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from dataclasses import replace

from services.scheduler import clock
from services.scheduler.definitions import calls
from services.scheduler.definitions.app import App
from services.scheduler.definitions.run import Run
from services.scheduler.instances.instance import RUNS, Instance
from services.scheduler.instances.registry import Change, Registry
from services.scheduler.links import targets
from services.scheduler.prober.names import RETRY_SECONDS, Names
from utopia_lib.messages import links
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels


class Directory:
    """`changed` is called with each agent whose feed may have changed."""

    def __init__(
        self, registry: Registry, apps: Callable[[], Mapping[str, App]], changed: Callable[[str], None]
    ) -> None:
        self.apps = apps
        self.registry = registry
        self._changed = changed
        self._names = Names()
        self._not_found: set[str] = set()
        self._tasks: dict[str, dict[str, links.Task]] = {}  # by agent and task id
        self._calling: dict[str, Counter[str]] = {}  # used application -> agent -> number of its tasks that use it
        self._attempts: dict[Run, tuple[str, str]] = {}  # agent and task id
        self._defined: dict[str, App | None] = {}  # the used applications, as the feeds know them
        self._targets: dict[str, tuple[float, asyncio.Task[links.Target]]] = {}
        for instance in registry.all():
            self._instance_changed(instance, Change.ADDED)
        registry.listen(self._instance_changed)

    def agents(self) -> Collection[str]:
        """Return the agents that have tasks."""
        return self._tasks.keys()

    def calling(self, app_id: str) -> Collection[str]:
        """Return the agents with a task that uses the application."""
        return self._calling.get(app_id, ())

    def run_changed(self, run: Run) -> None:
        """Follow the attempts of a run. It has its own definition, which for a first release is the only one."""
        attempt = run.attempt
        now = (attempt.host, attempt.task) if attempt else None
        if now == self._attempts.get(run):
            return
        if before := self._attempts.pop(run, None):
            self._remove(*before)
        if now and run.definition:
            self._attempts[run] = now
            uses = calls.uses(calls.hosts(run.definition))
            self._add(*now, links.Task(run.app, uses, confined=calls.is_preview(run.app, run.definition)))

    def apps_changed(self) -> None:
        """Follow a change of definitions, for example of `callers`."""
        apps = self.apps()
        for app_id, known in self._defined.items():
            if apps.get(app_id) is not known:
                self._defined[app_id] = apps.get(app_id)
                self._target_changed(app_id)

    async def feed(self, agent: str) -> links.Feed:
        """Return the feed. Its revision follows from its content, so it is the same under the next leader."""
        apps = self.apps()
        tasks = {
            task_id: replace(
                task,
                denied=tuple(used for used in task.uses if used in apps and not _admits(apps[used], task)),
            )
            for task_id, task in sorted(self._tasks.get(agent, {}).items())
        }
        used = sorted({each for task in tasks.values() for each in task.uses})
        pending = {each: self._target(each) for each in used}  # all from the same moment as `denied`
        feed = links.Feed("", tasks, {each: await asyncio.shield(made) for each, made in pending.items()})
        return replace(feed, revision=hashlib.sha256(links.encode(feed)).hexdigest()[:32])

    def lacks_addresses(self, app_id: str) -> bool:
        """Return whether an instance of the application is on an agent whose name was not found."""
        return any(each.hostname in self._not_found for each in self.registry.of(app_id).values())

    async def address(self, agent: str) -> str:
        """Return the IPv4 address of an agent, or "" if its name has never had one. `Names` logs that."""
        try:
            found = await self._names.addresses(agent)
        except socket.gaierror:
            self._not_found.add(agent)
            return ""
        self._not_found.discard(agent)
        return next((each for each in found if ":" not in each), "")

    def _target(self, app_id: str) -> asyncio.Task[links.Target]:
        """Describe it once for all agents. It expires, because nothing reports that an agent has another address."""
        if app_id not in self._targets or clock.monotonic() >= self._targets[app_id][0]:
            app = self.apps().get(app_id)
            serving = targets.serving(app, self.registry.of(app_id).values()) if app else []
            members = [
                targets.members(self.apps().get(each), self.registry.of(each).values())
                for each in ((app_id, pair.partner(app_id)) if app and labels.STANDBY in app.labels else ())
            ]
            located = asyncio.create_task(self._located(app, serving, members))
            self._targets[app_id] = clock.monotonic() + RETRY_SECONDS, located
        return self._targets[app_id][1]

    async def _located(self, app: App | None, serving: list[Instance], members: list[list[Instance]]) -> links.Target:
        hosts = {each.hostname for instances in (serving, *members) for each in instances}
        addresses = {host: await self.address(host) for host in hosts}
        found = targets.target(app, serving, addresses) if app else links.Target()
        return replace(found, pair=targets.pair(members[0], members[1], addresses)) if members else found

    def _instance_changed(self, instance: Instance, change: Change) -> None:
        if change is Change.ADDED:
            app_id, uses = instance.app_id.removesuffix(RUNS), instance.uses
            app = self.apps().get(app_id)
            if uses is None:
                uses = calls.uses(calls.hosts(app)) if app else ()
            self._add(
                instance.hostname, instance.task_id, links.Task(app_id, uses, confined=calls.is_preview(app_id, app))
            )
        elif change is Change.FORGOTTEN:
            self._remove(instance.hostname, instance.task_id)
        self._target_changed(instance.app_id)

    def _target_changed(self, app_id: str) -> None:
        for each in (app_id, pair.partner(app_id)):
            if self._targets.pop(each, None):  # otherwise no agent has read it since its last change
                for agent in self.calling(each):
                    self._changed(agent)

    def _add(self, agent: str, task_id: str, task: links.Task) -> None:
        self._tasks.setdefault(agent, {})[task_id] = task
        for used in task.uses:
            self._calling.setdefault(used, Counter())[agent] += 1
            self._defined.setdefault(used, self.apps().get(used))
        self._changed(agent)

    def _remove(self, agent: str, task_id: str) -> None:
        task = self._tasks.get(agent, {}).pop(task_id, None)
        if task is None:
            return
        if not self._tasks[agent]:
            del self._tasks[agent]
        for used in task.uses:
            calling = self._calling[used]
            calling[agent] -= 1
            if not calling[agent]:
                del calling[agent]
            if not calling:
                del self._calling[used], self._defined[used]
                self._targets.pop(used, None)
        self._changed(agent)


def _admits(target: App, task: links.Task) -> bool:
    return (calls.admits_preview if task.confined else calls.admits)(target, task.app)
