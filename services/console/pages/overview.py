"""The first page: what needs attention, what is being deployed, and all applications."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from aiohttp import web

from services.common.accounts.people import Person
from services.console.api import about
from services.console.api.requests import CONSOLE, PERSON
from services.console.errors import ConsoleError
from services.console.explain import reports, traffic
from services.console.pages import paging, session
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS, Sections
from services.console.platform.context import Console
from services.console.records import running

PROBLEMS = 100  # that are listed
EXPLAINED = 10  # of them with their reason
APPS_EVERY = 2.0  # s
REQUESTS_EVERY = 10.0
OWN = "my teams"  # a choice next to the teams, whose names have no spaces


class Reason(NamedTuple):
    """Since when an application has a problem, and its cause."""

    state: str
    text: str


async def overview(request: web.Request) -> web.StreamResponse:
    """Return the first page, or how to install `utopia` for people who are not logged in."""
    person = await session.person(request)
    if person is None:
        if "HX-Request" in request.headers:  # the session has ended while the page was open
            raise web.HTTPSeeOther("/login")
        return await about.install(request)
    request[PERSON] = person
    console, sections = request.app[CONSOLE], request.app[SECTIONS]
    apps, requests, deployments = await asyncio.gather(
        sections.get("apps", lambda: reports.applications(console), every=APPS_EVERY),
        sections.get("requests", lambda: traffic.of_all(console), every=REQUESTS_EVERY),
        sections.get("deployments", lambda: running.deployments(console.store)),
    )
    rows = apps.data or []
    problems = [row for row in rows if row["problem"]]
    names = [f"{row['team']}/{row['name']}" for row in problems[:EXPLAINED]]
    reasons = await asyncio.gather(*(_reason(console, sections, name) for name in names))
    teams = sorted({row["team"] for row in rows})
    own = [team for team in teams if team in person.teams]
    team, text = request.query.get("team", _first_choice(person, own)), request.query.get("find", "").strip()
    shown = {OWN: own, "": teams}.get(team, [team])
    found = [row for row in rows if row["team"] in shown and text.lower() in f"{row['team']}/{row['name']}"]
    return page(
        request,
        "overview.html",
        refresh=5,
        apps=apps,
        healthy=all(row["healthy"] == row["instances"] > 0 and not row["failing"] for row in rows),
        requests=requests,
        minutes=traffic.MINUTES,
        problems=problems,
        most=PROBLEMS,
        reasons=dict(zip(names, reasons, strict=True)),
        deployments=deployments,
        teams=[OWN, *teams] if len(own) > 1 else teams,
        team=team,
        text=text,
        found=paging.cut(request, found),
    )


def _first_choice(person: Person, own: Sequence[str]) -> str:
    """Return the teams that a person sees first: their own, or an empty text for all."""
    if person.operator or not own:
        return ""
    return own[0] if len(own) == 1 else OWN


async def _reason(console: Console, sections: Sections, name: str) -> Reason | None:
    """Return the first reason that `utopia why` shows, or None if it is unknown."""
    try:
        why = await sections.get(("why", name), lambda: reports.explanation(console, name), every=APPS_EVERY)
    except ConsoleError:  # the application is gone since the list was made
        return None
    return Reason(why.data["title"], why.data["problems"][0]["text"]) if why.data and why.data["problems"] else None


ROUTES = (web.get("/", overview),)
