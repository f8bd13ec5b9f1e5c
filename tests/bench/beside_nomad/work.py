"""The steps of a round, which are the same for both tools."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable
from contextlib import nullcontext

from beside_nomad import timeline
from beside_nomad.machines import Machines
from beside_nomad.nomad import UNIT, Nomad
from beside_nomad.ours import Utopia
from beside_nomad.results import Results, Row

Tool = Utopia | Nomad
_ONE = Row("from the command to one healthy instance, s", 0.4)
_TEN = Row("from none to ten, s", 0.7)
_ROLLS = {1: Row("replace ten; Nomad with one canary, s", 0.9), 10: Row("replace ten; Nomad with ten canaries, s", 0.9)}
_KILLED = Row("a killed container is healthy again, s", 0.9)
_HELPERS = Row("processes beside each task, MiB of PSS", 0.4)
_MEMORY = Row("idle control plane and agent, MiB of PSS", 3)
_ANONYMOUS = Row("the same, without pages of files")
_CPU = Row("the same, CPU seconds a minute", 1.5)
_CORE = ("zookeeper", "mesos-master", "utopia-scheduler", "utopia-console", "mesos-agent")
_AGENTS = {"mesos-agent": "utopia", "mesos-tasks": "utopia", UNIT: "nomad"}
_REST_SECONDS = 1.5  # so that a step does not pay for the clean-up of the one before


def idle(machines: Machines, results: Results, seconds: float) -> None:
    """Measure both tools while neither has work."""
    time.sleep(_REST_SECONDS)
    before, began = _usage(machines, "cpu"), time.monotonic()
    time.sleep(seconds)
    after, minutes = _usage(machines, "cpu"), (time.monotonic() - began) / 60
    cpu = {unit: (after[unit] - before[unit]) / minutes for unit in after}
    rows = {_MEMORY: dict(_usage(machines, "pss")), _ANONYMOUS: dict(_usage(machines, "anon")), _CPU: cpu}
    for row, figures in rows.items():
        results.note(row, "utopia", sum(figures[unit] for unit in _CORE))
        for unit in _CORE:
            results.note(row.part(unit), "utopia", figures[unit])
        if UNIT in figures:
            results.note(row, "nomad", figures[UNIT])


class Turn:
    """One tool's part of a round."""

    def __init__(self, tool: Tool, machines: Machines, results: Results, *, journal: bool) -> None:
        self._tool, self._machines, self._results, self._journal = tool, machines, results, journal

    def run(self) -> None:
        """Deploy, scale, replace twice, kill and remove."""
        self._time(_ONE, 1, "v1", lambda: self._tool.deploy(1, "v1"))
        self._scale()
        self._roll("v2", 1)
        self._roll("v3", 10)
        self._note(_KILLED, 10, "v3", *self._tool.recover())
        self._tool.remove()
        time.sleep(_REST_SECONDS)

    def _scale(self) -> None:
        tool, helpers = self._tool, f"helpers of {self._tool.name}"
        tool.scale(0)
        self._machines.agent.wait_for(0)
        time.sleep(2 * _REST_SECONDS)  # a helper outlives its container
        before = _usage(self._machines, "pss")[helpers]
        self._time(_TEN, 10, "v1", lambda: tool.scale(10))
        self._results.note(_HELPERS, tool.name, (_usage(self._machines, "pss")[helpers] - before) / 10)

    def _roll(self, version: str, canaries: int) -> None:
        with self._tool.client() if isinstance(self._tool, Utopia) else nullcontext() as client:
            self._time(_ROLLS[canaries], 10, version, lambda: self._tool.deploy(10, version, canaries))
        if client:
            seen = client.seen
            self._results.requests += seen.requests
            self._results.failures += [f"{at:7.2f}  {method}: {what}" for at, method, what in seen.failures]
            if version not in seen.bodies:
                raise RuntimeError(f"{version} never answered at the edge: {seen.bodies}, {seen.failures[:3]}")

    def _time(self, row: Row, count: int, version: str, action: Callable[[], None]) -> None:
        began = time.time()
        action()
        self._machines.agent.wait_for(count)
        self._note(row, count, version, began, time.time())
        time.sleep(_REST_SECONDS)

    def _note(self, row: Row, count: int, version: str, began: float, ended: float) -> None:
        tool, agent, results = self._tool, self._machines.agent, self._results
        last = max(map(agent.started, agent.prove(count, version)))
        results.note(row, tool.name, ended - began)
        results.note(row.part("until the last container started"), tool.name, last - began)
        if isinstance(tool, Utopia) and row.goal:
            results.timelines[row.title] = timeline.lines(
                self._machines, tool.said, began, ended, journal=self._journal
            )


def _usage(machines: Machines, figure: str) -> Counter[str]:
    """Sum a figure by unit. An agent is its main process and our fork server. The rest are helpers of tasks."""
    mains = machines.agent.sh(f"systemctl show --value -p MainPID mesos-agent {UNIT}").split()
    sums: Counter[str] = Counter()
    for machine in {machines.control, machines.agent}:
        for process in machine.ask("processes"):
            unit = process["unit"]
            helps = unit in _AGENTS and str(process["pid"]) not in mains and not process["fork_server"]
            sums[f"helpers of {_AGENTS[unit]}" if helps else unit] += process[figure]
    return sums
