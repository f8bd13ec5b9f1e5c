"""Pages without a request and without the dashboard's layout, as in 0.2.0. The texts are those of the templates."""

from __future__ import annotations

import re
from html import escape

from aiohttp import web

from services.console.errors import ConsoleError
from services.console.pages import rendering


def page(title: str, body: str, status: int = 200) -> web.Response:
    """Return a page. `body` is HTML."""
    title = escape(title)
    text = f'<!doctype html>\n<html lang="en"><meta charset="utf-8"><title>{title}</title>\n<h1>{title}</h1>\n{body}\n'
    headers = {**rendering.HEADERS, "Referrer-Policy": "no-referrer"}  # the address of an invitation is a secret
    return web.Response(status=status, text=text, content_type="text/html", headers=headers)


def start(environment: str, url: str, wheel: str) -> str:
    """Return the text of the start page."""
    settings = {"environment": environment}
    return _body("start.html", settings=settings, person=None, wheel=wheel, lab=False, login=f"utopia login {url}")


def password_form(name: str, least: int) -> str:
    """Return the form of an invitation."""
    return _body("invitation.html", name=name, least=least)


def first_steps(url: str, name: str) -> str:
    """Return what to do after the choice of a password."""
    return _body("welcome.html", name=name, login=f"utopia login {url}")


def error(problem: ConsoleError) -> web.Response:
    """Return the page for an error."""
    return page(problem.what, _body("error.html", error=problem), problem.http)


def _body(template: str, **values: object) -> str:
    return re.sub(r"(?s)<h1>.*?</h1>\n", "", rendering.content(template, **values), count=1)
