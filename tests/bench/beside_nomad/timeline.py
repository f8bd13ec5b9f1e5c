"""Show where our time goes, from what the engine and the services have recorded anyway."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from beside_nomad.machines import Machines

_ACTIONS = {"create": "created", "start": "started", "kill": "got a signal", "die": "ended"}
_UNITS = ("utopia-console", "utopia-scheduler", "utopia-router", "mesos-master", "mesos-agent")


def lines(machines: Machines, said: list[tuple[float, str]], began: float, ended: float, *, journal: bool) -> list[str]:
    """Return the events of a step in order. Equal neighbours share a line."""
    events = [(at, f"utopia: {line}") for at, line in said if at >= began]
    events += [
        (event["timeNano"] / 1e9, f"a container {_ACTIONS[event['Action']]}")
        for event in machines.agent.events(began, ended)
        if event["Action"] in _ACTIONS
    ]
    if journal:
        events += _logged(machines, began, ended)
    found = []
    for text, group in groupby(sorted([*events, (ended, "done")]), key=lambda event: event[1]):
        first, *more = (at - began for at, _ in group)
        found.append(f"{first:7.2f}  {text}" + (f", and {len(more)} more until {more[-1]:.2f}" if more else ""))
    return found


def _logged(machines: Machines, began: float, ended: float) -> Iterator[tuple[float, str]]:
    units = " ".join(f"-u {unit}" for unit in _UNITS)
    for machine in machines.all.values():
        text = machine.sh(f"journalctl -q -o short-unix --since @{began:.3f} --until @{ended:.3f} {units}")
        for line in text.splitlines():
            at, _, message = line.partition(" ")
            if at:  # further lines of a message are indented
                yield float(at), f"  {message[:240]}"
