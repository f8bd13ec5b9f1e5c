"""The platform itself: hosts, routes and alerts."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence
from typing import Any

from aiohttp import web

from services.console.api.requests import CONSOLE
from services.console.errors import ConsoleError, Exit
from services.console.explain import contacts
from services.console.explain import hosts as explained
from services.console.pages.paging import cut
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS, Section
from services.console.platform import drains, marathon_lists, mesos, router
from services.console.platform.alerts import alerts as read_alerts

Json = dict[str, Any]
HOSTS_EVERY = 5.0  # s
CONTACTS_EVERY = 30.0
ROUTES_EVERY = 10.0
ALERTS_EVERY = 10.0
PROBLEMS = 100  # of routes, that are listed


async def hosts(request: web.Request) -> web.Response:
    """Return the page with the hosts, the fullest ones first if the person wants that."""
    rows = await _hosts(request)
    text, full = request.query.get("find", "").strip(), request.query.get("order") == "full"
    found = [row for row in rows.data or () if text.lower() in _words(row)]
    if full:
        found.sort(key=lambda row: -row["used"])
    return page(request, "hosts.html", refresh=5, hosts=rows, found=cut(request, found), text=text, full=full)


def _words(row: Json) -> str:
    """Return what a search compares: the name, the state and the attributes."""
    return " ".join(
        [row["host"], row["state"], *(f"{key} {value}" for key, value in row["attributes"].items())]
    ).lower()


async def _hosts(request: web.Request) -> Section:
    """Return the rows of all hosts."""
    console, sections = request.app[CONSOLE], request.app[SECTIONS]

    async def read() -> list[Json]:
        documents, tasks, known, drained = await asyncio.gather(
            mesos.slaves(console),
            sections.get("tasks", lambda: marathon_lists.tasks(console), every=HOSTS_EVERY, seconds=1.0),
            sections.get("contacts", lambda: contacts.last(console), every=CONTACTS_EVERY, seconds=1.0),
            sections.get("drains", lambda: drains.read(console), seconds=1.0),
        )
        rows = explained.rows(documents, tasks.data, known.data or {}, time.time(), drained.data)
        if tasks.problem and tasks.data is not None:
            rows = [row | {"counted_at": tasks.at} for row in rows]
        unsure = {"state": "in contact, drain unknown"} if drained.problem else {}
        return [row | unsure if row["state"] == "active" else row for row in rows]

    return await sections.get("hosts", read, every=HOSTS_EVERY)


async def host(request: web.Request) -> web.Response:
    """Return the page of a host with its instances."""
    console, sections, name = request.app[CONSOLE], request.app[SECTIONS], request.match_info["host"]
    rows, tasks = await asyncio.gather(
        _hosts(request),
        sections.get("tasks", lambda: marathon_lists.tasks(console), every=HOSTS_EVERY),
    )
    row = next((row for row in rows.data or () if row["host"] == name), None)
    if row is None and not rows.problem:
        raise ConsoleError(f"there is no host {name}", status=Exit.USAGE, http=404)
    instances = cut(request, explained.instances(tasks.data or (), name))
    return page(request, "host.html", refresh=5, name=name, row=row, hosts=rows, tasks=tasks, instances=instances)


async def routes(request: web.Request) -> web.Response:
    """Return the page with all host names, and what the router reports."""
    console, sections = request.app[CONSOLE], request.app[SECTIONS]
    found, problems = await asyncio.gather(
        sections.get("routes", lambda: router.served(console.router), every=ROUTES_EVERY),
        sections.get("route problems", lambda: router.problems(console.router), every=ROUTES_EVERY),
    )
    text = request.query.get("find", "").strip()
    rows = [(app, names) for app, names in sorted((found.data or {}).items()) if _leads(text.lower(), app, names)]
    shown = cut(request, rows)
    return page(
        request, "routes.html", refresh=5, routes=found, found=shown, text=text, problems=problems, most=PROBLEMS
    )


def _leads(text: str, app: str, names: Sequence[str]) -> bool:
    """Return whether a search finds the application, by its own name or by what leads to it."""
    return any(text in each.lower() for each in (app, *names))


async def alerts(request: web.Request) -> web.Response:
    """Return the page with all alerts."""
    console = request.app[CONSOLE]
    found = await request.app[SECTIONS].get("alerts", lambda: read_alerts(console), every=ALERTS_EVERY)
    return page(request, "alerts.html", refresh=5, alerts=found, found=cut(request, found.data or []))


ROUTES = (
    web.get("/hosts", hosts),
    web.get(r"/hosts/{host:[\w.-]+}", host),
    web.get("/routes", routes),
    web.get("/alerts", alerts),
)
