"""Write pages from their templates. Each value is escaped."""

from __future__ import annotations

import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import jinja2
from aiohttp import web

from services.common.accounts.people import may
from services.console import phrases
from services.console.api.requests import CONSOLE, PERSON
from services.console.pages import charts, session
from utopia.screen import layout

TEMPLATES = Path(__file__).with_name("templates")
POLICY = (
    "default-src 'none'",
    *(f"{kind} 'self'" for kind in ("script-src", "style-src", "img-src", "connect-src", "form-action")),
    "frame-ancestors 'none'",
    "base-uri 'none'",
)
HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "; ".join(POLICY),
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}


def clock(at: float) -> str:
    """Return a time of day. All pages use UTC, as the logs do."""
    return datetime.fromtimestamp(at, UTC).strftime("%H:%M:%S")


def minute(at: float) -> str:
    """Return a time of day without seconds."""
    return datetime.fromtimestamp(at, UTC).strftime("%H:%M")


def day(at: float) -> str:
    """Return a date and time."""
    return datetime.fromtimestamp(at, UTC).strftime("%Y-%m-%d %H:%M")


_environment = jinja2.Environment(
    loader=jinja2.FileSystemLoader(TEMPLATES),
    autoescape=True,
    undefined=jinja2.StrictUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
    auto_reload=False,
)
_environment.filters.update(clock=clock, day=day, minute=minute, span=layout.clock)
_environment.globals.update(charts=charts, count=phrases.count, now=time.time)


def page(request: web.Request, template: str, *, refresh: int = 0, status: int = 200, **values: Any) -> web.Response:
    """Return a page. `refresh`: seconds after which the browser asks for it again."""
    person = request.get(PERSON)
    text = _environment.get_template(template).render(
        **values,
        settings=request.app[CONSOLE].settings,
        person=person,
        may=lambda action, team: person is not None and may(person, action, team),
        path=request.path,
        address=request.path_qs,
        proof=session.proof(request) if person else "",
        refresh=refresh,
    )
    return web.Response(status=status, text=text, content_type="text/html", headers=HEADERS)
