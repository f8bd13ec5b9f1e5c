"""The jobs of one application: their schedules, and past runs."""

from __future__ import annotations

import asyncio

from aiohttp import web

from services.console.api.requests import CONSOLE, app_of
from services.console.explain import jobs
from services.console.pages import standing
from services.console.pages.paging import cut
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS


async def listed(request: web.Request) -> web.Response:
    """Return the page with schedules and runs."""
    console, name = request.app[CONSOLE], app_of(request)
    top, found = await asyncio.gather(
        standing.read(request), request.app[SECTIONS].get(("jobs", name), lambda: jobs.overview(console, name))
    )
    runs = cut(request, found.data["runs"] if found.data else [])
    return page(request, "jobs.html", refresh=5, name=name, top=top, found=found, runs=runs)


ROUTES = (web.get("/apps/{team}/{name}/jobs", listed),)
