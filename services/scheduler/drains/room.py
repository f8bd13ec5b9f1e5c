"""Explain why a replacement has no place: predicted from the agents, or observed in the offers. No I/O."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Mapping

from services.scheduler.definitions.app import App
from services.scheduler.instances.instance import Instance
from services.scheduler.launching.queue import Item
from services.scheduler.mesos.agents import SCALARS, Agent
from services.scheduler.placement.constraints import Tally
from services.scheduler.placement.matching import SHORT_OF, Reason
from services.scheduler.placement.offer import thousandths


class Forecast:
    """Places replacements on the other agents, one after the other. It ignores ports and roles."""

    def __init__(self, agents: Iterable[Agent], drained: Container[str]) -> None:
        self._drained = drained
        self._free = [(each, dict(each.free)) for each in agents if each.active and each.hostname not in drained]

    def place(self, app: App, instances: Iterable[Instance], count: int) -> tuple[int, str]:
        """Return how many of `count` replacements fit, and why the next one does not."""
        tally = Tally(app, instances, lambda _, host: host in self._drained)
        needs = {name: thousandths(getattr(app, name)) for name in SCALARS}
        for number in range(count):
            judged = [(_obstacle(needs, tally, *each), each) for each in self._free]
            fitting = [each for obstacle, each in judged if obstacle is None]
            if not fitting:
                return number, _explain(app, Counter(obstacle for obstacle, _ in judged if obstacle))
            agent, free = min(fitting, key=lambda each: each[1]["mem"])  # leaves large gaps for large instances
            tally.put(f"replacement {number}", agent)
            for name, amount in needs.items():
                free[name] -= amount
        return count, ""


def fitting(app: App, instances: Iterable[Instance], agents: Iterable[Agent]) -> frozenset[str]:
    """Return the hosts that can run one more instance. It ignores ports and roles."""
    tally = Tally(app, instances)
    needs = {name: thousandths(getattr(app, name)) for name in SCALARS}
    return frozenset(each.hostname for each in agents if _obstacle(needs, tally, each, each.free) is None)


def observed(item: Item) -> str:
    """Return why the last offer of each agent was not used."""
    counts = Counter(reasons[0] for reasons in item.summary.last.values() if reasons)
    del counts[Reason.AGENT_MAINTENANCE]  # the drained hosts themselves
    return _explain(item.app, counts)


def _obstacle(needs: Mapping[str, int], tally: Tally, agent: Agent, free: Mapping[str, int]) -> Reason | None:
    if not tally.accepts(agent):
        return Reason.UNFULFILLED_CONSTRAINT
    return next((SHORT_OF[name] for name, amount in needs.items() if amount and amount > free[name]), None)


def _explain(app: App, counts: Counter[Reason]) -> str:
    rules = ", ".join(" ".join(filter(None, (each.field, each.operator, each.value))) for each in app.constraints)
    words = {
        Reason.UNFULFILLED_ROLE: f"no resources for the role {app.role}",
        Reason.UNFULFILLED_CONSTRAINT: f"excluded by the constraints ({rules or 'of the region'})",
        Reason.INSUFFICIENT_CPUS: f"less than {app.cpus:g} free CPUs",
        Reason.INSUFFICIENT_MEMORY: f"less than {app.mem:g} MiB of free memory",
        Reason.INSUFFICIENT_DISK: f"less than {app.disk:g} MiB of free disk space",
        Reason.INSUFFICIENT_GPUS: f"less than {app.gpus} free GPUs",
        Reason.INSUFFICIENT_PORTS: "its ports are not free",
        Reason.DECLINED_SCARCE_RESOURCES: "kept for tasks with GPUs",
    }
    found = [
        f"{number} host{'s' * (number != 1)}: {words.get(reason, reason.value)}"
        for reason, number in counts.most_common()
    ]
    return f"No other host can run a replacement. {'; '.join(found)}" if found else "No other host has free capacity"
