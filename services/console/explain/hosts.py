"""Describe the hosts for people: what is free, what runs there, and whether they answer. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from services.console.explain import drained
from services.console.phrases import short_duration
from services.console.platform import mesos
from services.console.platform.marathon import short_id

Json = dict[str, Any]
LOST = "TASK_UNREACHABLE"
_LATE = 120.0  # s without contact. Prometheus reads the metrics once a minute


class Room(NamedTuple):
    """A resource of several hosts. `most`: what is free on the emptiest one, as an instance needs one host."""

    total: float
    free: float
    most: float


class Capacity(NamedTuple):
    """The hosts that take new instances, together."""

    hosts: int
    memory: Room  # MiB
    cpu: Room


def capacity(documents: Iterable[Mapping[str, Any]], drains: drained.Drains) -> Capacity:
    """Return the sums over the hosts that take new instances. `documents`: of Mesos."""
    usable = [each for each in documents if each.get("active") and each["hostname"] not in drains]

    def room(name: str) -> Room:
        totals = [each["resources"][name] for each in usable]
        free = [total - each["used_resources"][name] for total, each in zip(totals, usable, strict=True)]
        return Room(sum(totals), sum(free), max(free, default=0.0))

    return Capacity(len(usable), room("mem"), room("cpus"))


def rows(
    documents: Iterable[Mapping[str, Any]],
    tasks: Iterable[Mapping[str, Any]] | None,
    contacts: Mapping[str, float],
    now: float,
    drains: drained.Drains | None = None,
) -> list[Json]:
    """Return a row for each host. `documents`: of Mesos; `tasks`: of Marathon, or None if it does not answer.

    Mesos forgets hosts that it lost. They are known from their instances, and from `contacts`: when they last reached
    the master, in seconds since 1970.
    """
    found = {str(document["hostname"]): document for document in documents}
    free = {agent.hostname: agent for agent in mesos.agents(found.values())}
    running: dict[str, list[Mapping[str, Any]]] = defaultdict(list)
    for task in tasks or ():
        running[str(task.get("host", ""))].append(task)
    lost = {host for host, its in running.items() if host not in found and any(each["state"] == LOST for each in its)}
    made = []
    for host in sorted({*found, *lost, *(drains or ()), *(host for host, at in contacts.items() if now - at > _LATE)}):
        document, agent = found.get(host, {}), free.get(host)
        total, drain = document.get("resources", {}), (drains or {}).get(host)
        states = ["" if agent else _lost(contacts.get(host), now), drained.state(drain) if drain else ""]
        made.append(
            {
                "host": host,
                "state": ", ".join(filter(None, states)) or "active",
                "used": _used(agent, total),
                "memory": _free(agent, total, "mem"),
                "cpu": _free(agent, total, "cpus"),
                "disk": _free(agent, total, "disk"),
                "attributes": agent.attributes if agent else {},
                "instances": None if tasks is None else len(running[host]),
                **({"blocked_by": drained.blockers(drain)} if drain else {}),
            }
        )
    return made


def _lost(contact: float | None, now: float) -> str:
    """Return `no contact for 6 min`. Mesos itself notices after a minute or more."""
    return "no contact" if contact is None else f"no contact for {short_duration(max(0.0, now - contact))}"


def _used(agent: mesos.Agent | None, total: Mapping[str, float]) -> float:
    """Return how full a host is: the used share of its memory or CPU, whichever is higher."""
    known = [name for name in ("mem", "cpus") if agent and total.get(name)]
    return max((1 - agent.free[name] / total[name] for name in known), default=0.0) if agent else 0.0


def _free(agent: mesos.Agent | None, total: Mapping[str, float], name: str) -> str:
    """Return `9,830 of 16,384`, or an empty text if it is unknown."""
    if agent is None or name not in total:
        return ""
    digits = 1 if name == "cpus" else 0
    return f"{agent.free[name]:,.{digits}f} of {total[name]:,.{digits}f}"


def instances(tasks: Iterable[Mapping[str, Any]], host: str) -> list[Json]:
    """Return the instances on a host, in the order of their applications."""
    found = [
        {
            "app": str(task["appId"]).strip("/"),
            "id": short_id(str(task["id"])),
            "state": "no contact" if task["state"] == LOST else str(task["state"]).removeprefix("TASK_").lower(),
        }
        for task in tasks
        if task.get("host") == host
    ]
    return sorted(found, key=lambda row: (row["app"], row["id"]))
