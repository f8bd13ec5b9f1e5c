"""Explain what hosts that fail their proof mean for an application. Pure: `failing` is host -> reason."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from services.console.explain import drained, waiting
from services.console.explain.problem import Problem
from services.console.platform import drains
from services.console.platform.marathon import App, Instance, short_id
from services.console.platform.mesos import Agent
from services.console.records.progress import serves

Failing = Mapping[str, str]
_SHOWN = 3  # hosts
NEXT = "ask an operator to run `bootstrap status`"


def avoided(failing: Failing, definition: Mapping[str, Any]) -> Failing:
    """Return the hosts that an application must avoid. One that is tied to a host has no choice."""
    return {} if drains.pinned_to(definition) else failing


def lines(failing: Failing) -> list[str]:
    """Return a line for each of the first hosts."""
    shown = [f"{host} fails its proof, and gets no new instances: {failing[host]}" for host in sorted(failing)[:_SHOWN]]
    return shown + ([f"{len(failing)} hosts fail it in all."] if len(failing) > _SHOWN else [])


def in_use(app: App, failing: Failing) -> list[Problem]:
    """Name the failing hosts that have instances of an application, or its data."""
    hosts = sorted(failing.keys() & {drains.pinned_to(app.definition), *(each.host for each in app.instances)})
    return [_of_host(app, host, failing) for host in hosts[:_SHOWN]]


def _of_host(app: App, host: str, failing: Failing) -> Problem:
    silent = [each for each in app.instances if each.host == host and cuts_off(failing, each)]
    facts = [(short_id(each.id), each.unreached or each.cause.partition("\n")[0]) for each in silent[:_SHOWN]]
    return Problem(f"Its host {host} fails its proof.", facts=facts, lines=[failing[host]], next=[NEXT])


def cuts_off(failing: Failing, instance: Instance) -> bool:
    """Return whether the instance cannot be reached on a failing host. An error that it returns is its own."""
    is_silent = instance.healthy is not True and instance.check.is_silent
    return instance.host in failing and (bool(instance.unreached) or is_silent)


def harmful(app: App, failing: Failing) -> Failing:
    """Return the failing hosts on which an instance does not serve, or must start."""
    hosts = {each.host for each in app.instances if not serves(app, each)}
    needed = drains.pinned_to(app.definition) if len(app.instances) < app.wanted else ""
    return {host: why for host, why in failing.items() if app.wanted and (host in hosts or host == needed)}


def why_waiting(
    app: App, queue: Mapping[str, Any], agents: Sequence[Agent] | None, known: drained.Drains, failing: Failing
) -> Problem | None:
    """Return why no host can run the next instance. Count neither on drained nor on failing hosts."""
    failing = avoided(failing, app.definition)
    if not failing:
        return waiting.with_drains(app, queue, agents, known)
    others = agents and [each for each in agents if each.hostname not in failing]
    problem = waiting.with_drains(app, waiting.without_maintenance(queue), others, known)
    return problem and replace(problem, lines=[*problem.lines, *lines(failing)], next=[NEXT])
