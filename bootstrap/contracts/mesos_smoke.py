"""Run a command and a Docker task on every agent, to their end.

Run beside other checks: most of its time is waiting.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from bootstrap.contracts.delays import DELAYS
from bootstrap.contracts.mesos_framework import MesosFramework

LAUNCH_SECONDS = 60.0  # for the offers of all agents
END_SECONDS = 180.0  # for all tasks, after the last launch; more than 60 s were seen on a slow host
PRINCIPAL = "marathon"
# Exit statuses of a container: it cannot resolve a name, or it reaches a port of the platform.
NO_NAMES, REACHES = 53, 54
# The sandbox of the task is mounted, and is a folder of its own.
IN_CONTAINER = """\
echo proof > "$MESOS_SANDBOX/proof" && test -s "$MESOS_SANDBOX/proof" || exit 1
for name in {names}; do nslookup "$name" || exit {no_names}; done
for port in {closed}; do
    if nc -w 2 "${{port%:*}}" "${{port#*:}}" </dev/null; then echo "reaches $port"; exit {reaches}; fi
done
"""


@dataclass(frozen=True)
class Smoke:
    """The result of each task: (node, kind) -> "" or why it failed. `tasks`: their ids."""

    ends: dict[tuple[str, str], str]
    tasks: frozenset[str]

    def container_ended_with(self, node: str, status: int) -> bool:
        """Return whether the container on a node ended with this status."""
        return f"status {status}" in self.ends[node, "docker"]


def run(masters: str, secret: str, closed: Mapping[str, Sequence[str]], image: str, names: Sequence[str]) -> Smoke:
    """Launch on all nodes at once, wait for all, tear the framework down. Failures are in the result.

    `closed`: node -> ADDRESS:PORT that its containers may not reach. `names`: host names that they must resolve.
    """
    launched: dict[tuple[str, str], str] = {}
    ends: dict[tuple[str, str], str] = {}
    launched_by = time.monotonic() + LAUNCH_SECONDS
    with MesosFramework(masters, PRINCIPAL, secret) as framework:
        launch: dict[str, Callable[[str], str]] = {
            "command": lambda node: framework.launch_command(node, f'test "$(hostname)" = {node} && pwd'),
            "docker": lambda node: framework.launch_docker(node, image, _in_container(names, closed[node])),
        }
        for key in ((node, kind) for kind in launch for node in closed):
            try:
                assert time.monotonic() < launched_by, "not tried: the agents before it took all the time"
                with DELAYS.awaiting(key[0]):
                    launched[key] = launch[key[1]](key[0])
            except AssertionError as error:
                ends[key] = _first_line(error)
        ended_by = time.monotonic() + END_SECONDS
        for key, task in launched.items():
            try:
                with DELAYS.awaiting(key[0]):
                    framework.wait(task, "TASK_FINISHED", max(1.0, ended_by - time.monotonic()))
                ends[key] = ""
            except AssertionError as error:
                ends[key] = f"{_first_line(error)}; see its sandbox under /var/lib/mesos/agent/slaves"
    return Smoke(ends, frozenset(launched.values()))


def _in_container(names: Sequence[str], closed: Sequence[str]) -> str:
    return IN_CONTAINER.format(names=" ".join(names), closed=" ".join(closed), no_names=NO_NAMES, reaches=REACHES)


def _first_line(error: AssertionError) -> str:
    return (str(error).splitlines() or ["no reason given"])[0]
