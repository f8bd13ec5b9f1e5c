"""Separate the lists that grow with the agents from the pillar data, which the master compiles for each job."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from bootstrap.topology.firewall import EVERY_NODE
from bootstrap.topology.plan import Plan

_KEYS = re.compile(rb"(?<!/)\b(hosts|callers)\b")


def of(plan: Plan) -> dict[str, Any]:
    """Return the names and addresses of all nodes, and the addresses of each kind of caller."""
    return {"hosts": plan.pillar["hosts"], "callers": plan.pillar["firewall"]["callers"]}


def pillar_without(plan: Plan, own_states: Iterable[bytes]) -> dict[str, Any]:
    """Return the shared pillar data. It keeps the lists if a file of the operator's states may read them.

    Then a new agent changes the pillar of all nodes, and they run those states.
    """
    if any(b"peers.read" in text or (b"pillar" in text and _KEYS.search(text)) for text in own_states):
        return dict(plan.pillar)
    growing = {EVERY_NODE, *(role.name for role in plan.cluster.roles.values() if role.worker)}
    callers = {name: addresses for name, addresses in of(plan)["callers"].items() if name not in growing}
    rest = {key: value for key, value in plan.pillar.items() if key != "hosts"}
    return rest | {"firewall": {**plan.pillar["firewall"], "callers": callers}}
