"""Check before a deployment whether its instances fit on the hosts, and explain what is missing."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any

from services.console.errors import AwayError
from services.console.explain import shortage
from services.console.explain.placement import Need, Present, simulate
from services.console.platform import mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.platform.mesos import Agent

Json = dict[str, Any]

UNKNOWN: Json = {"fits": True, "text": "unknown", "lines": [], "hosts": []}


async def capacity(console: Console, definition: Json, live: App | None) -> Json:
    """Return whether the instances of a definition fit, next to those that run now.

    `hosts`: where new ones would start, the best first. If they do not fit: `lines` with details, `cause` and `next`.
    """
    try:
        agents = await mesos.usable(console, definition)
    except AwayError:
        return UNKNOWN
    return await asyncio.to_thread(assess, definition, agents, present(definition, live))


def assess(definition: Json, agents: Sequence[Agent], running: Sequence[Present]) -> Json:
    """Return the answer for these agents and running instances."""
    need = Need.of(definition)
    result = simulate(need, agents, running)
    hosts = list(result.placed)
    if not result.missing:
        return {"fits": True, "text": "sufficient", "lines": [], "hosts": hosts}
    return {"fits": False, **shortage.explain(need, agents, running, result), "hosts": hosts}


def present(definition: Json, live: App | None) -> list[Present]:
    """Return the running instances. They stay if only the number of instances changes."""
    if live is None:
        return []
    stays = {**definition, "instances": 0} == {**live.definition, "instances": 0}
    need = Need.of(live.definition)
    youngest_first = sorted(live.instances, key=lambda each: each.started_at, reverse=True)
    return [
        Present(each.id, each.host, need, stays=stays and each.version >= live.config_version)
        for each in youngest_first
    ]
