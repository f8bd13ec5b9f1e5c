"""List databases, and switch to a standby. All other changes are ordinary deployments."""

from __future__ import annotations

from dataclasses import dataclass

from aiohttp import web

from services.console.api.requests import CONSOLE, PERSON, app_of, audited, body, permit, with_environment
from services.console.explain.databases import documents as databases
from services.console.standby import switching


@dataclass(frozen=True, slots=True)
class _Switch:
    force: str = ""


async def listed(request: web.Request) -> web.Response:
    """List the databases of a team, or of the person's teams. Operators get all."""
    console, person, team = request.app[CONSOLE], request[PERSON], request.query.get("team")
    rows = await databases.listed(console, [team] if team else None if person.operator else person.teams)
    return with_environment(request, {"databases": rows, "backups": console.settings.has_backups})


async def switch(request: web.Request) -> web.Response:
    """Make the standby of a database its primary. With `force`, a host's copy becomes it, although it may lack rows."""
    app, wanted = app_of(request), await body(request, _Switch)
    with audited(request, "switch", app=app, host=wanted.force[:253]):
        permit(request, "restore" if wanted.force else "restart", request.match_info["team"])
        primary = await switching.start(request.app[CONSOLE], app, wanted.force)
    return web.json_response({"app": app, "primary": primary})


ROUTES = (web.get("/v1/databases", listed), web.post("/v1/apps/{team}/{name}/switch", switch))
