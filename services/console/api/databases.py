"""List databases. All changes are ordinary deployments."""

from __future__ import annotations

from aiohttp import web

from services.console.api.requests import CONSOLE, PERSON, with_environment
from services.console.explain.databases import documents as databases


async def listed(request: web.Request) -> web.Response:
    """List the databases of a team, or of the person's teams. Operators get all."""
    console, person, team = request.app[CONSOLE], request[PERSON], request.query.get("team")
    rows = await databases.listed(console, [team] if team else None if person.operator else person.teams)
    return with_environment(request, {"databases": rows, "backups": console.settings.has_backups})


ROUTES = (web.get("/v1/databases", listed),)
