"""Who calls whom, as a picture and as a list."""

from __future__ import annotations

from aiohttp import web

from services.console.api.calls import report
from services.console.api.requests import CONSOLE
from services.console.pages import call_picture
from services.console.pages.paging import ROWS, cut
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS


async def calls(request: web.Request) -> web.Response:
    """Return the page with the calls of a team or an application, or with all. The picture has those of this page."""
    console, text = request.app[CONSOLE], request.query.get("of", "").strip().lower()
    found = await request.app[SECTIONS].get(("calls", text), lambda: report(console, text.replace(",", " ").split()))
    data = found.data or {"calls": [], "refused": []}
    states = {(each["caller"], each["target"]): each["state"] for each in data["calls"]}
    for each in data["refused"]:
        if each["caller"] and each["target"]:
            states.setdefault((each["caller"], each["target"]), "not in uses")
    shown = cut(request, sorted(states.items()))
    picture = call_picture.draw(dict(shown.rows))
    return page(request, "calls.html", refresh=5, calls=found, found=shown, text=text, picture=picture, most=ROWS)


ROUTES = (web.get("/calls", calls),)
