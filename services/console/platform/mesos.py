"""Read the state of the agents from the leading Mesos master: free resources and attributes."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from services.console.errors import AwayError
from services.console.platform.context import Console
from utopia_lib.messages.resources import UNRESERVED, role_of
from utopia_lib.service.constraints import number_text

Json = Mapping[str, Any]
Spans = tuple[tuple[int, int], ...]  # first and last, both included
SCALARS = ("cpus", "mem", "disk", "gpus")
NO_ACCESS = "this console has no access to it"
_NEXT_MASTER_SECONDS = 0.5


@dataclass(frozen=True, slots=True)
class Agent:
    """An agent and its free resources. `ports`: all ports that it offers; `used_ports`: those of its tasks."""

    id: str
    hostname: str
    free: Mapping[str, float] = field(default_factory=dict)
    ports: Spans = ()
    used_ports: Spans = ()
    attributes: Mapping[str, str] = field(default_factory=dict)
    region: str | None = None
    zone: str | None = None


@dataclass(frozen=True, slots=True)
class Sandbox:
    """The folder of a task on its agent. `agent`: the URL of the agent's API."""

    agent: str
    framework: str
    task: str

    def file(self, name: str) -> str:
        """Return the path under which the agent serves a file."""
        return f"/frameworks/{self.framework}/executors/{self.task}/runs/latest/{name}"


async def tail(console: Console, sandbox: Sandbox, name: str, most: int) -> str:
    """Return the last characters of a file in a sandbox, at most `most`. Raise AwayError."""
    path = sandbox.file(name)
    size = (await _read(console, sandbox.agent, path, -1, 0))["offset"]
    return str((await _read(console, sandbox.agent, path, max(0, size - most), most))["data"])


async def _read(console: Console, agent: str, path: str, offset: int, length: int) -> Json:
    if console.mesos is None:
        raise AwayError("Mesos", NO_ACCESS)
    query = {"path": path, "offset": str(offset), **({"length": str(length)} if length else {})}
    answer = await console.mesos.request("GET", "/files/read", query=query, seconds=2, at=agent)
    if answer.status != 200:
        raise AwayError("Mesos", f"{agent} answered with status {answer.status}")
    return dict(answer.document)


def address(agent: Json) -> str:
    """Return the URL of an agent's API. `pid` is `slave(1)@10.0.0.1:5051`."""
    return f"http://{agent['pid'].partition('@')[2]}"


async def slaves(console: Console) -> list[Json]:
    """Return the agents' documents. Raise AwayError, also if the console has no access to Mesos."""
    mesos = console.mesos
    if mesos is None:
        raise AwayError("Mesos", NO_ACCESS)
    # The last known leader may be frozen, and reports wait for less than one whole request.
    ask = partial(mesos.request, "GET", "/master/slaves", seconds=_NEXT_MASTER_SECONDS, patient=True)
    answer = await console.shared.get("agents", ask)
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise AwayError("Mesos", f"it answered with status {answer.status}")
    return list(answer.document.get("slaves", ()))


async def silent(console: Console, hosts: Collection[str]) -> list[str]:
    """Return those of the hosts that are lost. Without Mesos, none is known to be.

    The master needs over a minute to notice a host without power, so query each agent, too.
    """
    mesos = console.mesos
    try:
        known = {each["hostname"]: each for each in await slaves(console) if each.get("active")}
    except AwayError:
        return []

    async def answers(host: str) -> bool:
        if mesos is None or host not in known:
            return False
        try:
            await mesos.request("GET", "/health", seconds=2, at=address(known[host]))
        except AwayError:
            return False
        return True

    found = await asyncio.gather(*map(answers, hosts))
    return [host for host, answered in zip(hosts, found, strict=True) if not answered]


async def usable(console: Console, definition: Json) -> list[Agent]:
    """Return the connected agents, with the free resources for an application. Raise AwayError.

    All applications with the same roles share one list: with thousands of agents, it is slow to create.
    """
    wanted = frozenset(roles(definition))

    async def read() -> list[Agent]:
        return agents(await slaves(console), wanted)

    return await console.shared.get(("usable agents", wanted), read)


def roles(definition: Json) -> Collection[str]:
    """Return the roles whose resources an application may use."""
    return definition.get("acceptedResourceRoles") or (UNRESERVED, definition.get("role", UNRESERVED))


def agents(documents: Iterable[Json], roles: Collection[str] = (UNRESERVED,)) -> list[Agent]:
    """Return the connected agents, with the free resources for these roles."""
    return [_agent(document, roles) for document in documents if document.get("active")]


def _agent(document: Json, roles: Collection[str]) -> Agent:
    total = [document.get("unreserved_resources_full", ())] if UNRESERVED in roles else []
    total += [some for role, some in document.get("reserved_resources_full", {}).items() if role in roles]
    offered = [resource for some in total for resource in some]
    used = [resource for resource in document.get("used_resources_full", ()) if role_of(resource) in roles]
    place = document.get("domain", {}).get("fault_domain", {})
    return Agent(
        id=document["id"],
        hostname=document["hostname"],
        free={name: _sum(name, offered) - _sum(name, used) for name in SCALARS},
        ports=_spans(offered),
        used_ports=_spans(used),
        attributes={name: _text(value) for name, value in document.get("attributes", {}).items()},
        region=place.get("region", {}).get("name"),
        zone=place.get("zone", {}).get("name"),
    )


def _sum(name: str, resources: Iterable[Json]) -> float:
    return sum(float(resource["scalar"]["value"]) for resource in resources if resource["name"] == name)


def _spans(resources: Iterable[Json]) -> Spans:
    return tuple(
        (int(span["begin"]), int(span["end"]))
        for resource in resources
        if resource["name"] == "ports"
        for span in resource["ranges"].get("range", ())
    )


def _text(value: Any) -> str:
    """Return an attribute as constraints see it. Mesos writes numbers as JSON numbers here."""
    if isinstance(value, int | float):
        return number_text(value)
    return re.sub(r",\s+", ",", str(value))
