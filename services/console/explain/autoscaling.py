"""Show what autoscaling does, with its numbers, and what holds it back."""

from __future__ import annotations

import time
from dataclasses import asdict, replace
from typing import NamedTuple

from services.console.explain.problem import Problem
from services.console.phrases import count, duration, short_duration
from services.console.platform import marathon_lists
from services.console.platform.context import Console
from services.console.records import autoscaled, scalings, workers
from services.console.records.autoscaled import Process
from services.console.records.documents import Json
from services.console.records.scalings import BLIND, HELD, MAXIMUM, PAUSED, WAITING, State, Step

_SHOWN = 10  # decisions
_LATE = 120.0  # s. A start or a new leader leaves a shorter gap in the measurements
_WORDS = {
    WAITING: "waits",
    PAUSED: "is paused",
    MAXIMUM: "is at its maximum",
    HELD: "is held",
    BLIND: "lacks metrics, so no instance stops",
}


class Scaling(NamedTuple):
    """A process with `autoscale`, its last check, and its changes, the oldest first."""

    process: Process
    state: State
    steps: list[Step]


async def read(console: Console, name: str) -> list[Scaling]:
    """Return those processes of TEAM/NAME, once for all viewers of the same moment. Raise AwayError."""
    return await console.shared.get(("autoscaling", name), lambda: _read(console, name))


async def _read(console: Console, name: str) -> list[Scaling]:
    apps = [await marathon_lists.app(console, f"/{name}"), *(await workers.shown(console, name)).values()]
    return [
        Scaling(process, await scalings.state(console.store, app.id), await scalings.steps(console.store, app.id))
        for app in apps
        if app and (process := await autoscaled.read(console, app))
    ]


def in_state(state: Json, processes: list[Scaling]) -> Json:
    """Return the state of TEAM/NAME with `autoscaling`, if it has any."""
    found = [_document(each, time.time()) for each in processes]
    return {**state, "autoscaling": found} if found else state


def in_explanation(answer: Json, processes: list[Scaling]) -> Json:
    """Return the answer to `utopia why` with a note or a risk for each process."""
    for each in (_document(each, time.time()) for each in processes):
        facts = [("now", each["text"]), *((f"{one['age']} ago", one["text"]) for one in each["decisions"])]
        text = each["warning"] or f"the load sets the number of instances of {each['process']}"
        key = "risks" if each["warning"] else "notes"
        problem = Problem(f"{text[0].upper()}{text[1:]}.", facts=facts, next=each["next"])
        answer = {**answer, key: [*answer[key], problem.document()]}
    return answer


def _present(scaling: Scaling, now: float) -> State:
    """Return the stored state, unless it is outdated."""
    process, state, _ = scaling
    if state.at and now - state.at > _LATE:
        state = State(state=BLIND, reason=f"the last check was {duration(now - state.at)} ago")
    if process.paused or not process.app.wanted:
        who = process.paused
        reason = f"{who['by']} set the number {duration(now - who['at'])} ago" if who else "the process is stopped"
        steps = (f"{autoscaled.scale_command(process.name)}    resume autoscaling",) if who else ()
        return replace(state, state=PAUSED, reason=reason, next=steps)
    return state


def _document(scaling: Scaling, now: float) -> Json:
    process, state = scaling.process, _present(scaling, now)
    rule, wanted = process.rule, process.app.wanted
    warns = state.state in (PAUSED, MAXIMUM, HELD) or (state.state == BLIND and now - state.since > _LATE)
    words = _WORDS.get(state.state)
    remark = f"autoscaling of {process.name} {words}: {state.reason}" if words else state.reason
    parts = (f"{count(wanted, 'instance')} ({rule.min} to {rule.max})", state.load, "" if warns else remark)
    check = ["if an agent or an edge gives no metrics, inform an operator"] if warns and state.state == BLIND else []
    return {
        "process": process.name,
        "instances": wanted,
        "min": rule.min,
        "max": rule.max,
        "needed": state.needed,
        "state": state.state,
        "text": "; ".join(filter(None, parts)),
        "warning": remark if warns else "",
        "next": [*state.next, *check],
        "decisions": [
            {**asdict(each), "text": each.text, "age": short_duration(max(0.0, now - each.at))}
            for each in reversed(scaling.steps[-_SHOWN:])
        ],
    }
