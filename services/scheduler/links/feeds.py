"""Send each agent its feed, and know which one is in force there.

Only agents that report are known. So nothing waits for an agent of an older release, or for one that is gone.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field

from services.scheduler import clock
from services.scheduler.definitions.app import App
from services.scheduler.instances.instance import Condition, Instance, instance_of_task
from services.scheduler.instances.registry import Change, Registry
from services.scheduler.links.directory import Directory
from services.scheduler.links.refusals import Refusals
from services.scheduler.pace import set_within
from utopia_lib.messages import links


class NotKnownError(Exception):
    """This scheduler cannot answer now. The agent keeps its feed."""


@dataclass(slots=True)
class _Agent:
    followed_at: float  # when it last confirmed a feed. One that only repeats an old revision is stuck
    heard_at: float = 0.0
    closed: bool = False
    in_force: Mapping[str, str] | None = None  # task id -> application, of the instances that it calls; None: unknown
    sent: tuple[str, Mapping[str, str]] | None = None  # the last revision, with its instances
    unconfirmed: set[str] = field(default_factory=set)  # task ids in feeds that may be in force, too
    changed: asyncio.Event = field(default_factory=asyncio.Event)


class Feeds:
    """`patience`: seconds for which an agent counts while it confirms nothing. `confirmed` gets application ids."""

    def __init__(self, registry: Registry, apps: Callable[[], Mapping[str, App]], patience: float = 45.0) -> None:
        self.confirmed: Callable[[str], None] = lambda _: None
        self._patience = patience
        self._agents: dict[str, _Agent] = {}
        self._left_at: dict[str, float] = {}  # task id -> when an agent last took it out
        self._has_ended = False
        self.directory = Directory(registry, apps, self._wake)
        self.refusals = Refusals(self.directory)
        self._inherited = _Agent(clock.monotonic() if len(registry) else -math.inf)  # those of the former leader
        registry.listen(self._instance_changed)

    async def exchange(self, name: str, report: links.Report, wait: float = links.WAIT_SECONDS) -> links.Feed | None:
        """Take an agent's report. Return its feed when that differs, or None after `wait`. Raise NotKnownError."""
        now = clock.monotonic()
        agent = self._agents.setdefault(name, _Agent(now))
        agent.heard_at, agent.closed = now, report.closed
        agent.changed.set()  # ends a request that the agent has dropped
        changed = agent.changed = asyncio.Event()
        if agent.sent and agent.sent[0] == report.revision:
            self._confirm(agent, agent.sent[1])
        await self.refusals.take(name, report.refusals)
        while not self._has_ended:
            changed.clear()
            feed = await self.directory.feed(name)
            if agent.changed is not changed:
                return None
            self._require_addresses(feed)
            instances = {each.task: app_id for app_id, target in feed.targets.items() for each in target.instances}
            agent.sent = feed.revision, instances
            if feed.revision != report.revision:
                agent.unconfirmed.update(instances)
                return feed
            self._confirm(agent, instances)
            if not await set_within(changed, now + wait - clock.monotonic()):
                return None
        raise NotKnownError("this scheduler leads no more")

    def reach(self, instance: Instance) -> bool:
        """Return whether all agents that call its application have the instance."""
        calling = self._calling(instance) if instance.host_ports else ()
        return all(instance.task_id in (agent.in_force or ()) for _, agent in calling)

    def using(self, instance: Instance, within: float) -> list[str]:
        """Return the agents that may have sent a new connection to the instance in the last `within` seconds."""
        task = instance.task_id
        found = [
            name
            for name, agent in self._calling(instance)
            if agent.in_force is None or task in agent.in_force or task in agent.unconfirmed
        ]
        is_recent = clock.monotonic() - self._left_at.get(task, -math.inf) < within
        return found or (list(self.directory.calling(instance.app_id)) if is_recent else [])

    def modes(self) -> dict[str, bool]:
        """Return whether each agent that reports is closed."""
        since = clock.monotonic() - 3 * links.WAIT_SECONDS
        return {name: agent.closed for name, agent in self._agents.items() if agent.heard_at > since}

    def end(self) -> None:
        """End all waiting requests, so that the agents find the next leader."""
        self._has_ended = True
        for name in self._agents:
            self._wake(name)

    def _require_addresses(self, feed: links.Feed) -> None:
        """Keep a new leader whose name service is away from taking all instances of an application out."""
        if clock.monotonic() - self._inherited.followed_at >= self._patience:
            return
        for app_id, target in feed.targets.items():
            if not target.instances and self.directory.lacks_addresses(app_id):
                raise NotKnownError(f"the hosts of {app_id} have no address")

    def _calling(self, instance: Instance) -> Iterator[tuple[str, _Agent]]:
        since = clock.monotonic() - self._patience
        for name in self.directory.calling(instance.app_id):
            if (agent := self._agents.get(name, self._inherited)).followed_at > since:
                yield name, agent

    def _confirm(self, agent: _Agent, instances: Mapping[str, str]) -> None:
        before, agent.in_force, agent.followed_at = agent.in_force or {}, instances, agent.heard_at
        for task in (before.keys() | agent.unconfirmed) - instances.keys():
            if self.directory.registry.get(instance_of_task(task)):
                self._left_at[task] = clock.monotonic()
        agent.unconfirmed.clear()
        for app_id in {instances[task] for task in instances.keys() - before.keys()}:
            self.confirmed(app_id)

    def _wake(self, name: str) -> None:
        if agent := self._agents.get(name):
            agent.changed.set()

    def _instance_changed(self, instance: Instance, change: Change) -> None:
        if change is Change.FORGOTTEN:
            self._left_at.pop(instance.task_id, None)
        elif instance.condition is Condition.UNREACHABLE:  # nothing waits for its agent, until that confirms a feed
            self._agents.setdefault(instance.hostname, _Agent(-math.inf)).followed_at = -math.inf
