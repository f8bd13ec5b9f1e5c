"""Define what was found, and add it to the answer of `utopia why`. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from services.console.explain.problem import Problem
from services.console.explain.symptoms.causes import Found

Json = dict[str, Any]
LOGS = "utopia logs    show what it logs"


class Finding(NamedTuple):
    """`short`: for the title. Only one that `is_certain` changes the exit status.

    The `lines` of its problem are the application's own, so they may be private.
    """

    short: str
    problem: Problem
    is_certain: bool = False


def with_cause(problem: Problem, found: Found | None) -> Problem:
    """Return the problem with the cause that the log shows, and its step first."""
    if found is None:
        return problem
    facts = [*problem.facts, ("cause", f"its log shows {found.cause.text}")]
    return replace(problem, facts=facts, lines=[*problem.lines, found.line], next=[found.cause.step, *problem.next])


def added(document: Json, findings: Sequence[Finding], *, quotes: bool) -> Json:
    """Return the explanation with the findings. Its title no longer says "healthy" beside one."""
    title = document["title"]
    shown = [(each.is_certain, each.problem if quotes else replace(each.problem, lines=())) for each in findings]
    if shorts := [each.short for each in findings if each.short]:
        title = ", ".join([title.replace(" healthy", " running", 1), *shorts])
    return document | {
        "title": title,
        "problems": [*document["problems"], *(each.document() for is_certain, each in shown if is_certain)],
        "risks": [*(each.document() for is_certain, each in shown if not is_certain), *document["risks"]],
    }
