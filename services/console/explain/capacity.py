"""Check before a deployment whether its instances fit on the hosts, and explain what is missing."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from services.console.errors import AwayError
from services.console.explain import drained, failing_hosts, shortage
from services.console.explain.placement import Need, Present, simulate
from services.console.platform import drains, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.platform.mesos import Agent

Json = dict[str, Any]
Left = Mapping[str, Mapping[str, float]]  # host -> resource -> free amount

UNKNOWN: Json = {"fits": True, "text": "unknown", "lines": [], "hosts": []}


async def capacity(
    console: Console,
    definition: Json,
    live: App | None,
    workers: Mapping[str, tuple[Json, App | None]] | None = None,
    left: Left | None = None,
) -> Json:
    """Return whether the instances of a definition fit, next to those that run now.

    `hosts`: where new ones would start, the best first. If they do not fit: `lines` with details, `cause` and `next`.
    `workers`: the new definition and the live application of each further process. They get what is left.
    `left`: what the earlier applications of a set will leave on their hosts. The answer then has it for the next one.
    """
    try:
        agents, known = await asyncio.gather(mesos.usable(console, definition), drains.read(console))
    except AwayError:
        return UNKNOWN
    closed = drains.closed(known, definition)
    failing = failing_hosts.avoided(await drains.failing(console), definition)
    agents = [each for each in agents if each.hostname not in closed and each.hostname not in failing]
    if left:
        agents = [replace(each, free={**each.free, **left.get(each.hostname, {})}) for each in agents]
    found = await asyncio.to_thread(_assess_all, definition, agents, live, workers or {})
    if left is not None and found["fits"]:
        parts = [(definition, live), *(workers or {}).values()]
        found["left"] = {**left, **await asyncio.to_thread(_left_after, parts, agents)}
    elif left:
        found["lines"] = [*found["lines"], "This is after the earlier applications of the set have started."]
    if failing and not found["fits"]:
        found |= {"lines": [*found["lines"], *failing_hosts.lines(failing)], "next": [failing_hosts.NEXT]}
    if found["fits"] or not closed:
        return found
    own = drains.pinned_to(definition)
    cause = f"its host {own} is drained" if own in closed else found["cause"] if agents else "all hosts are drained"
    return {**found, "lines": [*found["lines"], drained.left_out(closed)], "cause": cause}


def _left_after(parts: Sequence[tuple[Json, App | None]], agents: Sequence[Agent]) -> Left:
    """Return the free resources of the hosts on which these definitions change them."""
    before = {each.hostname: each.free for each in agents}
    for new, live in parts:
        agents = [
            replace(host.agent, free=host.free) for host in simulate(Need.of(new), agents, present(new, live)).hosts
        ]
    changed = (each for each in agents if each.free != before[each.hostname])
    return {each.hostname: {name: max(0.0, free) for name, free in each.free.items()} for each in changed}


def _assess_all(
    definition: Json, agents: Sequence[Agent], live: App | None, workers: Mapping[str, tuple[Json, App | None]]
) -> Json:
    running = present(definition, live)
    answer, before = assess(definition, agents, running), definition
    for name, (new, app) in workers.items() if answer["fits"] else ():
        agents = [replace(host.agent, free=host.free) for host in simulate(Need.of(before), agents, running).hosts]
        running, before = present(new, app), new
        if not (found := assess(new, agents, running))["fits"]:
            steps = [step.replace(" in utopia.yaml", f" under `processes.{name}`") for step in found["next"]]
            return {**found, "text": f"{found['text']} (process {name})", "next": steps}
    return answer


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
