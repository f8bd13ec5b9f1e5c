"""Explain what hosts that fail their proof mean for an application. Pure: `failing` is host -> reason."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from services.console.explain import drained, waiting
from services.console.explain.problem import Problem
from services.console.platform import drains
from services.console.platform.marathon import App
from services.console.platform.mesos import Agent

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
    return [Problem(f"Its host {host} fails its proof.", lines=[failing[host]], next=[NEXT]) for host in hosts[:_SHOWN]]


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
