"""Read the logs of one process, and add what they show to its explanation."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from services.console.errors import AwayError
from services.console.explain import restarts, traffic
from services.console.explain.problem import Problem
from services.console.explain.symptoms import answers, causes, exits, requests, worker
from services.console.explain.symptoms.finding import LOGS, Finding, Json, added, with_cause
from services.console.explain.visit import faults, visit
from services.console.explain.why import Situation
from services.console.logs import gaps, lines
from services.console.logs.lines import Line
from services.console.phrases import age
from services.console.platform import log_index
from services.console.platform.context import Console
from services.console.records import workers
from services.console.records.documents import Release
from utopia.model.definition import canaries
from utopia.model.definition.labels import DATABASE

_LINES = 200
_SECONDS, _LEAST_SECONDS = 1.5, 0.5  # the dashboard waits 2 s for a whole explanation


async def in_explanation(console: Console, situation: Situation, document: Json, *, quotes: bool, spent: float) -> Json:
    """Return the explanation of a process with the findings.

    `quotes`: the reader may see its log. `spent`: the seconds that the situation has taken.
    """
    if not situation.app.wanted or DATABASE in situation.app.labels:  # a database has its own health and advice
        return document
    found = _cause("Its last lines show", causes.find(reversed(situation.last_output)))
    # This needs no log index.
    ending = asyncio.ensure_future(exits.find(console, situation, _since(situation), _logs_command(situation)))
    try:
        async with asyncio.timeout(max(_LEAST_SECONDS, _SECONDS - spent)):
            found += [] if found else await _of_crash(console, situation)
            found += await _findings(console, situation)
    except (AwayError, TimeoutError) as error:
        found += _of_visit(situation, _faults(situation.release), ())
        if console.index:
            note = Problem(f"Its requests and its log were not checked, because {gaps.unanswered(error)}.")
            document = document | {"notes": [*document["notes"], note.document()]}
    with suppress(TimeoutError):
        found += await asyncio.wait_for(ending, _LEAST_SECONDS)
    return added(document, found, quotes=quotes)


async def _of_crash(console: Console, situation: Situation) -> list[Finding]:
    """Search the whole log of a crashed instance. A server's last lines are often only about its shutdown."""
    if not situation.last_output or (failure := restarts.to_explain(situation.app, situation.now)) is None:
        return []
    since = situation.now - traffic.MINUTES * 60
    log = [each.text for each in await _log(console, situation.app.id, since) if each.task == failure.task]
    if found := _cause("Its log shows", causes.find(log)):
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
    log = [line for line in await _log(console, app.id, _since(situation)) if line.task in running]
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
    log = [line.text for line in await _log(console, app_id, since)] if seen.samples or situation.failing else []
    found = requests.judge(seen, log, is_failing=bool(situation.failing))
    if situation.failing:
        found += _cause("Its log shows", causes.find(log, causes.behind([500])))
    if any(each.short for each in found):  # that explains the page's own status, with newer evidence
        known = [each for each in known if each["kind"] != faults.STATUS]
    return [*found, *_of_visit(situation, known, log)]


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


def _of_visit(situation: Situation, known: Sequence[Json], log: Sequence[str]) -> list[Finding]:
    if not known or situation.release is None or situation.deploying:
        return []
    steps = dict.fromkeys(LOGS if step.startswith("utopia why") else step for each in known for step in each["next"])
    problem = Problem(
        f"Its address did not work in a browser when release {situation.release.release} started.",
        facts=[("fault", each["text"]) for each in known],
        next=[*steps, "utopia restart    checks it again"],
    )
    cause = causes.find(log, causes.behind([500])) if any(each["kind"] == faults.STATUS for each in known) else None
    return [Finding("its address had faults", with_cause(problem, cause))]


def _settled(release: Release | None) -> float:
    """Return the end of the last deployment, `restart` or `scale`."""
    return max(release.at + release.seconds, release.adjusted) if release else 0.0


def _since(situation: Situation, earlier: float = 0) -> float:
    """Return the start of the evidence. The last change may have been the repair."""
    window, changed = traffic.MINUTES * 60, age(situation.app.config_version, situation.now)
    start = situation.now - (window if changed is None else min(window, changed))
    return max(start, _settled(situation.release) - earlier)


async def _log(console: Console, app_id: str, since: float) -> list[Line]:
    query = lines.query(lines.Wanted(app_id=app_id), since=lines.moment(since), size=_LINES, newest=True)
    return lines.parse(await _search(console, ("latest lines", app_id), query))


async def _search(console: Console, key: tuple[str, ...], query: Json) -> Any:
    return await console.shared.get(key, lambda: log_index.search(console, query, _SECONDS))
