"""Search the log of an application, and follow it."""

from __future__ import annotations

from typing import Any

from aiohttp import web

from services.common.accounts.people import is_name
from services.console import audit
from services.console.api import private_logs
from services.console.api.requests import CONSOLE, PERSON, source
from services.console.errors import ConsoleError, Exit
from services.console.explain import last_known, reports
from services.console.logs import stream
from services.console.logs.lines import Wanted
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS
from services.console.platform.context import Console
from utopia.model.names import is_label

SPANS = {"": "newest 100 lines", "15m": "15 minutes", "1h": "1 hour", "1d": "1 day", "7d": "7 days"}
_SECONDS = {"15m": 900, "1h": 3600, "1d": 86400, "7d": 7 * 86400}
MOST = 1000  # lines on a page
SEARCH_SECONDS = 9.0


async def logs(request: web.Request) -> web.Response:
    """Return the search form with the lines that it finds."""
    console, sections = request.app[CONSOLE], request.app[SECTIONS]
    query = {key: request.query.get(key, "").strip() for key in ("app", "since", "text", "instance", "release")}
    apps = await sections.get(last_known.APPS, lambda: reports.applications(console, hurried=True))
    lines, follow = None, "follow" in request.query
    if query["app"]:
        wanted, since = _wanted(query), None if follow else _SECONDS.get(query["since"])
        private_logs.require(request, query["app"].partition("/")[0])
        lines = await sections.get(
            ("search", wanted, since), lambda: _search(console, wanted, since), seconds=SEARCH_SECONDS, keep=False
        )
        if query["text"] and "HX-Request" not in request.headers:  # logs may have personal data
            audit.record(
                request[PERSON].name, "search log", "ok", source=source(request), app=query["app"], text=query["text"]
            )
    return page(
        request,
        "logs.html",
        refresh=2 if follow and lines else 0,
        query=query,
        names=[
            f"{row['team']}/{row['name']}" for row in apps.data or () if private_logs.readable(request, row["team"])
        ],
        spans=SPANS,
        lines=lines,
        follow=follow,
        most=MOST,
    )


def _wanted(query: dict[str, str]) -> Wanted:
    """Return the lines to search for. Raise ConsoleError."""
    team, _, name = query["app"].partition("/")
    if not is_label(team) or not is_name(name):
        raise ConsoleError(f"expected TEAM/NAME, found {query['app']}", status=Exit.USAGE, http=400)
    release = query["release"]
    if release and (not release.isdecimal() or len(release) > 9):
        raise ConsoleError(f"release: expected a number, found {release}", status=Exit.USAGE, http=400)
    return Wanted(
        app_id=f"/{team}/{name}",
        grep=query["text"],
        instance=query["instance"].lower(),
        release=int(release) if release else None,
    )


async def _search(console: Console, wanted: Wanted, since: int | None) -> list[dict[str, Any]]:
    """Return at most MOST lines."""
    found: list[dict[str, Any]] = []
    documents = stream.documents(console, wanted, since, follow=False)
    async for document in documents:
        if "end" in document or len(found) == MOST:
            break
        found.append(document)
    await documents.aclose()
    return found


ROUTES = (web.get("/logs", logs),)
