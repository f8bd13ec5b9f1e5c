"""Choose the host that gets an application's `data`."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace

from services.console.data import agents, room
from services.console.data.agents import AgentError
from services.console.data.transfer import Hosts
from services.console.errors import Exit, unchanged
from services.console.explain import capacity
from services.console.platform import drains, mesos
from services.console.platform.context import Console
from services.console.platform.mesos import Agent
from services.console.records.spec import Spec

ASKED = 20  # hosts, at most, that report their disks
SHOWN = 10  # obstacles in an error


@dataclass(frozen=True, slots=True)
class Offer:
    """A host with its free disk space, or with an `obstacle`: a text that starts with the host."""

    host: str
    free: int = 0
    obstacle: str = ""
    has_data: bool = False
    is_lost: bool = False  # its folder stands in for a lost one


async def offers(console: Console, spec: Spec, source: str, wanted: str, *, replaces: bool = False) -> list[Offer]:
    """Return the wanted host, or else the other hosts, those with the most free memory first. Raise AwayError.

    `replaces`: other data of the application is no obstacle.
    """
    fitting, refused = await candidates(console, spec, source, wanted)
    hosts = Hosts(console.settings, spec.application.id)
    return [*await asyncio.gather(*(offer(hosts, each, replaces=replaces) for each in fitting)), *refused]


async def candidates(console: Console, spec: Spec, source: str, wanted: str) -> tuple[list[str], list[Offer]]:
    """Return the hosts that can run the instance, and those that cannot. None of them is asked. Raise AwayError."""
    known, drained = await asyncio.gather(mesos.usable(console, spec.definition()), drains.read(console))
    others = [each for each in known if each.hostname != source and wanted in ("", each.hostname)]
    if wanted and not others:
        return [], [Offer(wanted, obstacle=f"{wanted}: no host with this name is connected")]
    closed = {host: f"it fails its proof: {why}" for host, why in (await drains.failing(console)).items()}
    closed |= dict.fromkeys(drained, "it is drained")
    fitting: list[str] = []
    refused: list[Offer] = []
    for agent in sorted(others, key=lambda each: (-each.free["mem"], each.hostname)):
        if len(fitting) == ASKED:
            break
        if reason := closed.get(agent.hostname) or _misfit(spec, agent):
            refused.append(Offer(agent.hostname, obstacle=f"{agent.hostname}: {reason}"))
        else:
            fitting.append(agent.hostname)
    return fitting, refused


def _misfit(spec: Spec, agent: Agent) -> str:
    """Return why the instance cannot run on a host, also if it is stopped now."""
    found = capacity.assess(replace(spec, host=agent.hostname).scaled(1).definition(), [agent], ())
    if found["fits"]:
        return ""
    cause: str = found["cause"]
    return cause.replace("no host has enough", "it has not enough").replace("no host matches", "it does not match")


async def offer(hosts: Hosts, host: str, *, replaces: bool = False) -> Offer:
    """Ask a host for its free disk space."""
    try:
        found = await hosts.ask("GET", host, "room", agents.patience())
    except AgentError as error:
        return Offer(host, obstacle=str(error))
    if found["exists"] and not replaces:
        return Offer(host, obstacle=f"{host}: it has other data of {hosts.app}", has_data=True)
    return Offer(host, found["free"], has_data=found["exists"], is_lost=bool(found.get("lost")))


def choose(app: str, found: Sequence[Offer], size: int, wanted: str) -> str:
    """Return the usable host with the most free disk space. Raise ConsoleError with the obstacle of each host."""
    judged = [replace(each, obstacle=each.obstacle or room.lack(each.host, size, each.free)) for each in found]
    if usable := [each for each in judged if not each.obstacle]:
        return max(usable, key=lambda each: each.free).host
    steps = [
        f"utopia data remove -a {app} --host {each.host}    if you no longer need that data"
        for each in found
        if each.has_data and each.obstacle
    ]
    lines = [each.obstacle for each in judged[:SHOWN]] or ["the platform has no other host"]
    raise unchanged(
        f"{f'{wanted} cannot' if wanted else 'no host can'} take the data of {app}",
        409,
        *steps[:3],
        "leave out --to, so that the console chooses" if wanted else "ask an operator for more capacity",
        status=Exit.NO_CAPACITY,
        lines=[*lines, *([f"and {len(judged) - SHOWN} more"] if judged[SHOWN:] else [])],
    )
