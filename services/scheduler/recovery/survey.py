"""Read the agents, frameworks and tasks that the Mesos master knows. This needs no subscription."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from services.scheduler.instances import updates
from services.scheduler.mesos.agents import Agent
from services.scheduler.mesos.client import MesosError

Json = Mapping[str, Any]
Read = Callable[[str], Awaitable[Json]]  # returns the master's document at a path

_NAMED = 5  # agents in a message


class UncertainError(Exception):
    """Mesos cannot tell now which tasks run."""


@dataclass(frozen=True, slots=True)
class Survey:
    """`agents`: the registered ones by id. `expected`: those that have not returned to a new master."""

    agents: Mapping[str, Agent]
    expected: Sequence[Json]
    frameworks: Sequence[Json]
    removed: frozenset[str]  # ids of frameworks that cannot return

    def named(self, name: str) -> list[str]:
        """Return the ids of the frameworks with this name, first the one with the most tasks."""
        found = [each for each in self.frameworks if each["name"] == name]
        return [each["id"] for each in sorted(found, key=lambda each: -len(each["tasks"]))]

    def ours(self, name: str, stored: str | None) -> str | None:
        """Return the framework to continue, or None for a new one. Another may have replaced the stored one."""
        known = self.named(name)
        if stored in known:
            return stored
        if known:
            return known[0]
        return None if stored in self.removed else stored  # its agents may be out of reach

    def tasks(self, framework_id: str | None) -> dict[str, Json]:
        """Return the tasks of a framework that run on registered agents, or start there, by id."""
        return {
            task["id"]: task
            for framework in self.frameworks
            if framework["id"] == framework_id
            for task in framework["tasks"]
            if task["slave_id"] in self.agents and not updates.condition_of(task).is_terminal
        }

    def require_all_agents(self) -> None:
        """Raise UncertainError while tasks may be missing. A new master learns them from the agents."""
        if self.expected:
            hosts = sorted(each["hostname"] for each in self.expected)
            names = ", ".join(hosts[:_NAMED]) + (", ..." if len(hosts) > _NAMED else "")
            raise UncertainError(f"the Mesos master waits up to 10 minutes for agents to return: {names}")


async def take(read: Read) -> Survey:
    """Ask the leading master. Raise UncertainError."""
    try:
        agents = await read("/master/slaves")  # first: the tasks of each listed agent are then in the next answer
        frameworks = await read("/master/frameworks")
    except MesosError as error:
        raise UncertainError(f"the Mesos master does not answer: {error}") from error
    is_used = any(any(each.get("used_resources", {}).values()) for each in agents["slaves"])
    if is_used and not any(each["tasks"] for each in frameworks["frameworks"]):  # Mesos filters without an error
        raise UncertainError(
            "agents are in use, but the Mesos master shows no task: the scheduler's principal needs the rights "
            "view_frameworks and view_tasks, which `bootstrap cluster` gives it"
        )
    return Survey(
        {each["id"]: Agent.parse(each) for each in agents["slaves"]},
        agents.get("recovered_slaves", ()),
        frameworks["frameworks"],
        frozenset(each["id"] for each in frameworks["completed_frameworks"]),
    )
