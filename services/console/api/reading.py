"""Show applications, their releases and their logs. Everyone with a login may look, but see private_logs.py."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Mapping

from aiohttp import web

from services.console.api import private_logs, streams
from services.console.api.requests import (
    CONSOLE,
    LAST_KNOWN,
    PERSON,
    app_of,
    shown,
    shown_application,
    shown_definition,
)
from services.console.data import exposure as data_exposure
from services.console.data import kept
from services.console.data.at_risk import report as at_risk
from services.console.errors import ConsoleError, Exit
from services.console.explain import (
    changed_secrets,
    drained,
    first_release,
    last_known,
    open_calls,
    refused_calls,
    reports,
    restarts,
    risks,
    serving,
    situation,
    usage,
)
from services.console.explain.databases import documents as databases
from services.console.explain.symptoms import report as symptoms
from services.console.logs import stream
from services.console.logs.lines import Wanted
from services.console.logs.viewer import OVERLAP
from services.console.platform import drains
from services.console.records import history, recent, sets, specs, workers
from services.console.records.documents import Json
from services.console.records.unreleased import UnreleasedError
from services.console.releases.stream import verdict as verdict_events
from services.console.rules import house, waivers, way_back
from utopia_lib.base.numbers import whole
from utopia_lib.model.definition.processes import MAIN
from utopia_lib.service.accounts.people import belongs

_APP = "/v1/apps/{team}/{name}"
_LONGEST = 31 * 86400  # s; the index keeps lines for a month at most


async def apps(request: web.Request) -> web.Response:
    """List all applications, or those of a team. `queued` has those that wait in a set, with its id."""
    console, team = request.app[CONSOLE], request.query.get("team")
    request[LAST_KNOWN] = lambda: last_known.of_all(console, team)
    rows, cores, known_drains = await asyncio.gather(
        console.shared.remember(last_known.APPS, lambda: reports.applications(console)),
        usage.cores(console),
        drains.known(console),
    )
    rows = [row | {"cpu_used": cores[key]} if (key := f"{row['team']}/{row['name']}") in cores else row for row in rows]
    ending = await waivers.ending(console)
    waiting = drained.reminders(known_drains)
    ending |= {name: {"reminders": [*ending.get(name, {}).get("reminders", ()), *waiting[name]]} for name in waiting}
    rows = [row | ending.get(f"{row['team']}/{row['name']}", {}) for row in rows]
    rows = [
        row | {"reminders": [*row.get("reminders", ()), *restarts.reminders(row)]} if "exits" in row else row
        for row in rows
    ]
    queued = await sets.queued(console.store)
    queued = {name: each for name, each in queued.items() if team in (None, name.partition("/")[0])}
    rows = [row for row in rows if team in (None, row["team"])]
    rows = await _with_files(request, rows) if "files" in request.query else rows
    return web.json_response({"apps": rows} | ({"queued": queued} if queued else {}))


async def app(request: web.Request) -> web.Response:
    """Show one application with its instances. Its team also gets `files_at_risk`: lasting files outside `data`."""
    console, name = request.app[CONSOLE], app_of(request)
    request[LAST_KNOWN] = lambda: last_known.of_one(console, name)
    try:
        document, files = await asyncio.gather(reports.application(console, name), _files(request))
        found = await situation.existing(console, name)
    except UnreleasedError as error:
        tried = shown_application(request, first_release.settings(name, error.release))
        return web.json_response({**first_release.state(name, error.release), "application": tried})
    spec = await specs.of_app(console, found)
    if exposure := await data_exposure.of(console, spec.application):
        document = {**document, "could_be_lost": exposure}
    private = {
        "definition": shown_definition(request, document["definition"]),
        "application": shown_application(request, spec.application),
        "stored": spec.stored,  # names in its `config` that come from `utopia config`
    }
    reminders = (await waivers.ending(console, name)).get(name, {}).get("reminders", [])
    latest = await recent.read(console, name)
    if not document["failure"] and (failed := serving.last_failed(latest) or serving.stopped_canary(latest)):
        reminders = [*reminders, f"{serving.outcome(failed)} Next: utopia why"]
    reminders = [*reminders, *restarts.reminders(document)]
    if not (document["problem"] or document["deploying"]) and document["metrics"]:  # a problem leads to `why` anyway
        reminders += await symptoms.reminders(console, found, situation.live_release(found, latest))
    if spec.application.uses or spec.application.databases:
        reminders += await refused_calls.reminders(console, name)
    reminders += await databases.reminders(console, name)
    if exposure and exposure.get("late"):
        reminders.append("Its archive lags behind. Next: ask an operator to run `bootstrap status`")
    reminders += await changed_secrets.reminders(console, name)
    reminders += [f"{each.text} Next: utopia why" for each in risks.random_name(found)]
    reminders += [f"{each.text} Next: utopia why" for each in await open_calls.risks(console, spec.application)]
    reminders += at_risk.reminders(files)
    private |= {"files_at_risk": files} if files else {}
    reminders += await house.blocking(console, spec)
    reminders += drained.reminders(await drains.known(console)).get(name, [])
    return web.json_response({**document, **private, **({"reminders": reminders} if reminders else {})})


async def _with_files(request: web.Request, rows: list[Json]) -> list[Json]:
    """Add the warnings of files at risk. The parameter `files` names the applications to check first."""
    named, first = {f"{row['team']}/{row['name']}": row for row in rows}, set(request.query["files"].split(","))
    own = [name for name, row in named.items() if belongs(request[PERSON], row["team"])]
    found = await at_risk.in_list(request.app[CONSOLE], sorted(own, key=lambda name: name not in first))
    return [
        row | {"reminders": [*row.get("reminders", ()), found[name]]} if name in found else row
        for name, row in named.items()
    ]


async def _files(request: web.Request, *, is_fresh: bool = False) -> Json:
    """Return the lasting files outside `data`. Their names are only for the team."""
    is_member = belongs(request[PERSON], request.match_info["team"])
    return await at_risk.of_app(request.app[CONSOLE], app_of(request), is_fresh=is_fresh) if is_member else {}


async def explanation(request: web.Request) -> web.Response:
    """Explain what is wrong with an application."""
    console, name, for_team = request.app[CONSOLE], app_of(request), private_logs.readable(request)
    is_member = belongs(request[PERSON], request.match_info["team"])
    try:
        document, files, notes = await asyncio.gather(
            reports.explanation(console, name, for_team=for_team, is_member=is_member),
            _files(request, is_fresh=True),
            kept.notes(console, name) if is_member else asyncio.sleep(0, result=[]),
        )
        return web.json_response(at_risk.in_explanation(document | {"notes": [*document["notes"], *notes]}, files))
    except UnreleasedError as error:
        return web.json_response(await first_release.explanation(console, name, error.release, for_team=for_team))


async def releases(request: web.Request) -> web.Response:
    """List the releases of an application, or the differences between two of them."""
    console, name = request.app[CONSOLE], app_of(request)
    if "diff" in request.query:
        before, after = (whole(text) for text in request.query["diff"].partition(",")[::2])
        if before is None or after is None:
            raise _invalid("diff", "two releases, for example 41,42", request.query["diff"])
        changes = await reports.differences(console, name, before, after)
        return web.json_response({"changes": shown(request, changes)})
    found = await history.shown(console.store, name, await history.latest(console.store, name))
    obstacles, current, serving = await asyncio.gather(
        way_back.obstacles(console, name, found),
        reports.current_release(console, name, found),
        reports.serving_releases(console, name),
    )
    rows = [
        {
            **each.document(),
            "verdict": private_logs.end(request, each.verdict),
            "no_rollback": obstacles.get(each.release, ""),
            "current": each.release == current,
            "serving": each.release in serving,
        }
        for each in found
    ]
    return web.json_response({"releases": rows})


async def verdict(request: web.Request) -> web.StreamResponse:
    """Send the verdict on a release when its watch is over."""
    release, after = int(request.match_info["release"]), _number(request.query, "after") or 0
    events = verdict_events(request.app[CONSOLE], app_of(request), release, after)
    return await streams.send(request, private_logs.events(request, events))


async def logs(request: web.Request) -> web.StreamResponse:
    """Send log lines, and new ones with `follow=1`. `after`: the time of the last line that the client has."""
    private_logs.require(request)
    console, name, query = request.app[CONSOLE], app_of(request), request.query
    wanted = Wanted(
        app_id=f"/{name}",
        grep=query.get("grep", ""),
        instance=query.get("instance", "").lower(),
        release=_number(query, "release"),
        process=query.get("process", ""),
    )
    if wanted.process and wanted.process not in (known := [MAIN, *workers.named(await recent.read(console, name))]):
        raise _invalid("process", f"one of {', '.join(known)}", wanted.process)
    after, since = _number(query, "after"), _number(query, "since")
    if after is not None:
        since = max(0, int(time.time()) - after) + int(OVERLAP)
    follow = _number(query, "follow") == 1
    since = None if since is None else min(since, _LONGEST)
    lines = stream.pages(console, wanted, since, follow=follow, resumes=follow and after is not None)
    return await streams.send(request, lines)


def _number(query: Mapping[str, str], key: str) -> int | None:
    """Return a whole number, or None if it is missing. Decimal digits are dropped."""
    text = query.get(key, "")
    if not text:
        return None
    whole = text.partition(".")[0]
    if not whole.isdecimal() or len(whole) > 12:
        raise _invalid(key, "a number", text)
    return int(whole)


def _invalid(key: str, expected: str, found: str) -> ConsoleError:
    return ConsoleError(f"{key}: expected {expected}, found {found}", status=Exit.USAGE, http=400)


ROUTES = (
    web.get("/v1/apps", apps),
    web.get(_APP, app),
    web.get(f"{_APP}/why", explanation),
    web.get(f"{_APP}/releases", releases),
    web.get(_APP + r"/releases/{release:\d{1,9}}/verdict", verdict),
    web.get(f"{_APP}/logs", logs),
)
