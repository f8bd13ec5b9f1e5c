"""Define what was found, and add it to the answer of `utopia why`. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from services.console.explain.problem import Problem
from services.console.explain.symptoms.causes import SERVER, Found
from utopia_lib.model.definition import Application
from utopia_lib.model.definition.databases import ENGINES

Json = dict[str, Any]
LOGS = "utopia logs    show what it logs"
_LINK = r"169\.254\.\d+\.\d+"  # the address of a used application. Some clients log only that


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


def with_own_database(finding: Finding, app: Application | None) -> Finding:
    """Replace the advice about a wrong address if the log has the address of one of its `databases`."""
    problem = finding.problem
    if app is None or SERVER.step not in problem.next:
        return finding
    for each in app.databases.values():
        name, port = re.escape(each.name), ENGINES[each.engine].port
        address = re.compile(rf"""["']{name}["']|(?<![\w.-])({name}|{_LINK})\W{{1,3}}(port )?{port}\b""")
        if any(map(address.search, problem.lines)):
            step = f"utopia why -a {app.team}/{each.name}    check the database. After a failover, connect again"
            steps = [step if other == SERVER.step else other for other in problem.next]
            return finding._replace(problem=replace(problem, next=steps))
    return finding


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
