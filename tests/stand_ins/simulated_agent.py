"""Simulate the agents and tasks of a Mesos master: their resources, offers and ports."""

from __future__ import annotations

import time
from collections import Counter, deque
from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any

Json = dict[str, Any]
Amounts = Counter[tuple[str, str]]  # (name, role) -> thousandths


@dataclass(eq=False)
class SimulatedAgent:
    """`reserved`: role -> resource -> amount, on top of the unreserved ones."""

    hostname: str
    cpus: float = 8
    mem: float = 16384
    disk: float = 100_000
    gpus: float = 0
    ports: tuple[int, int] = (31000, 31999)
    attributes: dict[str, str] = field(default_factory=dict)
    region: str | None = None
    zone: str | None = None
    reserved: dict[str, dict[str, float]] = field(default_factory=dict)
    unavailability: Json | None = None
    id: str = ""
    reachable: bool = True
    address: str = "127.0.0.1:9"  # of its API; nothing answers at this one

    def __post_init__(self) -> None:
        self.id = self.id or f"agent-{self.hostname}"
        self.free: Amounts = Counter()
        unreserved = {"cpus": self.cpus, "mem": self.mem, "disk": self.disk, "gpus": self.gpus}
        for role, amounts in {"*": unreserved, **self.reserved}.items():
            self.free.update({(name, role): round(amount * 1000) for name, amount in amounts.items() if amount})
        self.used_ports: set[int] = set()
        self.offered: str | None = None  # the outstanding offer
        self.refused_until: dict[str, float] = {}  # role -> loop time
        self.in_offer: dict[Any, int] = {}  # the amounts of the last offer
        self.refused: dict[str, dict[Any, int]] = {}  # role -> the amounts that it declined

    def is_refused(self, role: str, now: float) -> bool:
        """Return whether a filter holds. As in Mesos, it does not if more is free than was declined."""
        declined = self.refused.get(role, {})
        return self.refused_until.get(role, 0.0) > now and all(v <= declined.get(k, 0) for k, v in self.free.items())

    def offer_document(self, offer_id: str, framework_id: str, role: str, *, refined: bool = False) -> Json:
        """Return all free resources as an element of OFFERS, for one of the framework's roles."""
        resources: list[Json] = []
        for (name, owner), amount in self.free.items():
            if amount > 0 and owner in ("*", role):
                scalar = {"name": name, "type": "SCALAR", "scalar": {"value": amount / 1000}}
                resources.append(scalar | _owned_by(owner, refined) | {"allocation_info": {"role": role}})
        if spans := self._free_spans():
            ranges = {"range": [{"begin": begin, "end": end} for begin, end in spans]}
            ports = {"name": "ports", "type": "RANGES", "ranges": ranges}
            resources.append(ports | _owned_by("*", refined) | {"allocation_info": {"role": role}})
        document: Json = {
            "id": {"value": offer_id},
            "framework_id": {"value": framework_id},
            "agent_id": {"value": self.id},
            "hostname": self.hostname,
            "allocation_info": {"role": role},
            "resources": resources,
            "attributes": [{"name": k, "type": "TEXT", "text": {"value": v}} for k, v in self.attributes.items()],
        }
        if self.region is not None:
            domain = {"region": {"name": self.region}, "zone": {"name": self.zone or ""}}
            document["domain"] = {"fault_domain": domain}
        if self.unavailability is not None:
            document["unavailability"] = self.unavailability
        return document

    def state_document(self) -> Json:
        """Return the agent as `/master/slaves` shows it, with only its free resources."""
        offer = self.offer_document("", "", "*")
        return {
            "id": self.id,
            "hostname": self.hostname,
            "active": self.reachable,
            "pid": f"slave(1)@{self.address}",
            "attributes": self.attributes,
            "resources": {"cpus": self.cpus, "mem": self.mem, "disk": self.disk},
            "used_resources": {
                name: getattr(self, name) - self.free[name, "*"] / 1000 for name in ("cpus", "mem", "disk")
            },
            "unreserved_resources_full": offer["resources"],
        }

    def _free_spans(self) -> list[tuple[int, int]]:
        begin, end = self.ports
        edges = [begin - 1, *sorted(self.used_ports), end + 1]
        return [(low + 1, high - 1) for low, high in pairwise(edges) if high - low > 1]


def _owned_by(role: str, refined: bool) -> Json:
    if not refined:
        return {"role": role}
    return {"reservations": [{"type": "STATIC", "role": role}]} if role != "*" else {}


@dataclass(eq=False)
class SimulatedTask:
    """`state` is the agent's latest one. `updates` have no acknowledgement yet, the oldest first."""

    id: str
    agent: SimulatedAgent
    info: Json
    uses: Amounts
    ports: set[int]
    state: str = "TASK_STAGING"
    healthy: bool | None = None
    updates: deque[Json] = field(default_factory=deque)
    sent_at: float = 0.0
    began: float = field(default_factory=time.time)


def used(resources: Iterable[Json]) -> tuple[Amounts, list[int]]:
    """Return the resources of a task: thousandths by name and role, and ports."""
    amounts: Amounts = Counter()
    ports: list[int] = []
    for resource in resources:
        reservations = resource.get("reservations")
        role = reservations[-1]["role"] if reservations else resource.get("role", "*")
        if resource["type"] == "SCALAR":
            amounts[resource["name"], role] += round(resource["scalar"]["value"] * 1000)
        else:
            ports += [p for r in resource["ranges"]["range"] for p in range(r["begin"], r["end"] + 1)]
    return amounts, ports
