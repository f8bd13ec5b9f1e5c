"""Read the logs of one process, and add what they show to its explanation."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from services.console.errors import AwayError
from services.console.explain import evidence, restarts, traffic
from services.console.explain.error_rates import Requests
from services.console.explain.problem import Problem
from services.console.explain.symptoms import answers, causes, exits, requests, worker
from services.console.explain.symptoms.finding import LOGS, Finding, Json, added, with_cause, with_own_database
from services.console.explain.visit import faults, visit
from services.console.explain.why import Situation
from services.console.logs import gaps, lines
from services.console.logs.lines import Line
from services.console.phrases import age, duration
from services.console.platform import log_index
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import workers
from services.console.records.documents import Release
from utopia_lib.model.definition import canaries
from utopia_lib.model.definition.labels import DATABASE

_LINES = 200
_SECONDS, _LEAST_SECONDS = 1.5, 0.5  # the dashboard waits 2 s for a whole explanation


async def in_explanation(console: Console, situation: Situation, document: Json, *, quotes: bool, spent: float) -> Json:
    """Return the explanation of a process with the findings.

    `quotes`: the reader may see its log. `spent`: the seconds that the situation has taken.
    """
    if not situation.app.wanted or DATABASE in situation.app.labels:  # a database has its own health and advice
        return document
    found = _of_crash(situation.last_output)
    # This needs no log index.
    ending = asyncio.ensure_future(exits.find(console, situation, _since(situation), _logs_command(situation)))
    try:
        async with asyncio.timeout(max(_LEAST_SECONDS, _SECONDS - spent)):
            found += await _findings(console, situation)
    except (AwayError, TimeoutError) as error:
        found += _of_visit(situation, _faults(situation.release), None)
        if console.index:
            note = Problem(f"Its requests and its log were not checked, because {gaps.unanswered(error)}.")
            document = document | {"notes": [*document["notes"], note.document()]}
    with suppress(TimeoutError):
        found += await asyncio.wait_for(ending, _LEAST_SECONDS)
    return added(document, [with_own_database(each, situation.settings) for each in found], quotes=quotes)


async def reminders(console: Console, app: App, release: Release | None) -> list[str]:
    """Return the warning of `status` if `why` lists failed requests."""
    now = time.time()
    since = _start(app, release, now)
    try:
        async with asyncio.timeout(evidence.SECONDS):
            seen = answers.parse(await _search(console, ("failed", app.id), answers.query(app.id, since)))
    except (AwayError, TimeoutError):  # its line `requests` reports that
        return []
    is_shown = requests.are_many(seen.failed, seen.total)
    text = f"{Requests(seen.total, seen.failed)} in the last {duration(round(now - since))}. Next: utopia why"
    return [text] if is_shown else []


def _of_crash(output: Sequence[str]) -> list[Finding]:
    """Search what a crashed instance logged before its end. A server's last lines are often only about its shutdown."""
    log = output[::-1]
    if found := _cause("Its last lines show", causes.find(log)):
        return found
    problem = Problem("Its log has this error.", lines=worker.first_exception(log))
    return [Finding("", problem, is_certain=True)] if problem.lines else []


def _logs_command(situation: Situation) -> str:
    process = workers.process_of(situation.app)
    return f"utopia logs{process and f' --process {process}'}"


async def _findings(console: Console, situation: Situation) -> list[Finding]:
    app, process = situation.app, workers.process_of(situation.app)
    if situation.deploying or process == canaries.PROCESS:  # the edges' log mixes two releases
        return []
    if not process and situation.settings and (situation.settings.port or situation.settings.routes):
        return await _of_server(console, situation)
    if restarts.to_explain(app, situation.now):  # its crash says more
        return []
    running = {each.id for each in app.instances if each.running}
    log = [line for line in await _log(console, app, _since(situation)) if line.task in running]
    return worker.judge(log, situation.now, _logs_command(situation))


async def _of_server(console: Console, situation: Situation) -> list[Finding]:
    app_id, known = situation.app.id, _faults(situation.release)
    # Without users, the requests of the visit just before "live" are the only evidence.
    since = _since(situation, visit.SECONDS + 1 if known else 0)
    answer, repaired = await asyncio.gather(
        _search(console, ("answers", app_id), answers.query(app_id, since)),
        asyncio.gather(*(_is_repaired(console, situation, each) for each in known)),
    )
    known = [each for each, is_repaired in zip(known, repaired, strict=True) if not is_repaired]
    seen = answers.parse(answer)
    log = await _log(console, situation.app, since) if seen.samples else []
    # The kill explains the failed requests. What the survivors log about it is only an effect.
    of_failures = [] if situation.killed_ago is not None else log
    cause = requests.cause_of_failures(seen, of_failures)
    found = requests.judge(seen, log, None if situation.failing else of_failures)
    if situation.failing:
        found += _cause("Its log shows", cause)
    if any(each.short for each in found):  # that explains the page's own status, with newer evidence
        known = [each for each in known if each["kind"] != faults.STATUS]
    return [*found, *_of_visit(situation, known, cause)]


def _cause(start: str, found: causes.Found | None) -> list[Finding]:
    """Return the sequel to a problem that `why` has without the log: a crash, or many failed requests."""
    if found is None:
        return []
    problem = Problem(f"{start} {found.cause.text}.", lines=[found.line], next=[found.cause.step])
    return [Finding("", problem, is_certain=True)]


def _faults(release: Release | None) -> list[Json]:
    """Return the faults of the release's visit. `why` has the present state of certificates."""
    found = release.visit["faults"] if release and release.visit else ()
    return [each for each in found if each["kind"] != faults.CERTIFICATE]


async def _is_repaired(console: Console, situation: Situation, fault: Json) -> bool:
    """Return whether an address with a bad status has had a good one since, as after a migration."""
    if fault["kind"] != faults.STATUS:
        return False
    query = answers.successes_query(situation.app.id, _settled(situation.release), fault["url"])
    return bool((await _search(console, ("successes", situation.app.id, fault["url"]), query))["hits"]["hits"])


def _of_visit(situation: Situation, known: Sequence[Json], cause: causes.Found | None) -> list[Finding]:
    if not known or situation.release is None or situation.deploying:
        return []
    steps = dict.fromkeys(LOGS if step.startswith("utopia why") else step for each in known for step in each["next"])
    problem = Problem(
        f"Its address did not work in a browser when release {situation.release.release} started.",
        facts=[("fault", each["text"]) for each in known],
        next=[*steps, "utopia restart    checks it again"],
    )
    cause = cause if any(each["kind"] == faults.STATUS for each in known) else None
    return [Finding("its address had faults", with_cause(problem, cause))]


def _settled(release: Release | None) -> float:
    """Return the end of the last deployment, `restart` or `scale`."""
    return max(release.at + release.seconds, release.adjusted) if release else 0.0


def _since(situation: Situation, earlier: float = 0) -> float:
    return _start(situation.app, situation.release, situation.now, earlier)


def _start(app: App, release: Release | None, now: float, earlier: float = 0) -> float:
    """Return the start of the evidence. The last change may have been the repair."""
    window, changed = traffic.MINUTES * 60, age(app.config_version, now)
    return max(now - (window if changed is None else min(window, changed)), _settled(release) - earlier)


async def _log(console: Console, app: App, since: float) -> list[Line]:
    """Return the latest lines of the live definition, the newest first. Replaced instances log while they stop."""
    query = lines.query(lines.Wanted(app_id=app.id), since=lines.moment(since), size=_LINES, newest=True)
    found = evidence.own_lines(await _search(console, ("latest lines", app.id), query))
    return [line for line in found if not line.version or line.version >= app.config_version]


async def _search(console: Console, key: tuple[str, ...], query: Json) -> Any:
    return await console.shared.get(key, lambda: log_index.search(console, query, _SECONDS))
