"""Recognise a worker that runs, but only logs errors. It has no requests that could fail. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import groupby, islice
from operator import attrgetter

from services.console.explain.problem import Problem
from services.console.explain.symptoms import causes
from services.console.explain.symptoms.finding import Finding, with_cause
from services.console.logs.lines import Line
from services.console.phrases import count, duration

ONLY_ERRORS = "It runs, but its latest lines are only errors."
_ENOUGH = 3  # errors in a row
_FRESH = 60.0  # s. Clients of queues try again sooner, so a worker that is silent for longer may have recovered
_FATAL = (causes.SERVER, causes.LOGIN, causes.TABLE)  # no job can succeed. Other errors may be those of single jobs
_ERROR = re.compile(
    r"\b(ERROR|FATAL|CRITICAL|PANIC)\b|\b\w{0,40}(Error|Exception)\b[:\]( ]|^Traceback |^(error|panic|fatal)\b"
    r"|(level|severity)\W{1,4}(error|fatal|critical|[56]0)\b|\[error\]"
)
_EXCEPTION = re.compile(r"[\w.]{0,200}(Error|Exception)( \[\w+\])?: |panic: ")
_FRAME = re.compile(r"\s+at ")
_ORDINARY_LEVEL = re.compile(r"\b(INFO|DEBUG)\b|(level|severity)\W{1,4}(info|debug|[23]0)\b")
# Neither work nor an error: the rest of a trace, or the next attempt.
_BETWEEN = re.compile(
    r"^\s|^\W*$|\b(retry|retrying|trying|attempt|(re)?connecting|waiting|sleeping|received)\b"
    r"|^During handling|^The above exception",
    re.IGNORECASE,
)


def judge(log: Sequence[Line], now: float, logs_command: str) -> list[Finding]:
    """Return a finding if no instance has logged anything else since its errors began. `log`: the newest first."""
    by_task = attrgetter("task")
    streaks = [_errors(list(own)) for _, own in groupby(sorted(log, key=by_task), by_task)]
    errors = sorted((line for streak in streaks for line in streak), key=attrgetter("at"), reverse=True)
    if len(errors) < _ENOUGH or not all(streaks):
        return []
    found = causes.find(each.text for each in errors)
    since = max(0.0, now - errors[0].at)
    shown = next((each for each in errors if not _FRAME.match(each.text)), errors[0])
    problem = Problem(
        ONLY_ERRORS,
        facts=[("errors", f"{count(len(errors), 'message')}, the last one {duration(since)} ago")],
        lines=[] if found else [causes.quoted(causes.lines_of(shown.text)[-1])],
        next=[f"{logs_command}    show what it logs"],
    )
    is_certain = found is not None and found.cause in _FATAL and since < _FRESH
    return [Finding("logs only errors", with_cause(problem, found), is_certain)]


def latest_error(log: Sequence[str]) -> list[str]:
    """Return the line that names the newest error, if there is one. `log`: messages, the newest first."""
    for message in log:
        if named := [each for each in causes.lines_of(message) if _ERROR.search(each)]:
            return [causes.quoted(named[-1])]
    return []


def first_exception(log: Sequence[str]) -> list[str]:
    """Return the line with the oldest exception, which the others follow from. `log`: the newest first."""
    found = (line for message in reversed(log) for line in causes.lines_of(message) if _EXCEPTION.match(line))
    return [causes.quoted(line) for line in islice(found, 1)]


def _errors(log: Sequence[Line]) -> list[Line]:
    """Return the errors of one instance since its last ordinary line."""
    found = []
    for line in log:
        first = causes.lines_of(line.text)[0]
        if not _ORDINARY_LEVEL.search(first) and (_ERROR.search(first) or causes.find([line.text])):
            found.append(line)
        elif not _BETWEEN.search(first):
            break
    return found
