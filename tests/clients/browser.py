"""Ask for pages of a small console as a browser does: with a cookie, and forms with the proof of the session."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Mapping
from html import unescape
from typing import NamedTuple

from stand_ins.small_console import serving, token_of

from services.console.pages.session import COOKIE
from services.console.platform.context import Console

HTML = {"Accept": "text/html,*/*;q=0.8"}


class Page(NamedTuple):
    """An answer. `text` is the visible text, without tags and with single spaces."""

    status: int
    html: str
    headers: Mapping[str, str]

    @property
    def text(self) -> str:
        return " ".join(unescape(re.sub(r"<[^>]*>", " ", self.html)).split())


def ask(
    console: Console,
    path: str,
    form: Mapping[str, str] | None = None,
    *,
    token: str = "",
    headers: Mapping[str, str] | None = None,
) -> Page:
    """Return the answer to a GET, or to a POST with `form`, without following redirects."""

    async def answer() -> Page:
        cookie = {"Cookie": f"{COOKIE}={token}"} if token else {}
        async with serving(console) as client:
            method = "GET" if form is None else "POST"
            given = {**HTML, **cookie, **(headers or {})}
            async with client.request(method, path, data=form, headers=given, allow_redirects=False) as response:
                return Page(response.status, await response.text(), response.headers)

    return asyncio.run(answer())


def login(console: Console, name: str = "dev1", team: str = "shop", *, operator: bool = False) -> str:
    """Create a person, and return the token as it is in the cookie."""
    return asyncio.run(token_of(console, name, (team,), operator))


def proof(page: Page) -> dict[str, str]:
    """Return the hidden field that the forms of a page have."""
    found = re.search(r'name="session" value="([0-9a-f]{64})"', page.html)
    assert found, page.html
    return {"session": found[1]}


def fields(page: Page) -> dict[str, str]:
    """Return what a browser sends for the last form of a page, if nothing is typed."""
    form = page.html.rpartition("<form ")[2]
    found = dict(re.findall(r'(?s)<textarea [^>]*name="(\w+)"[^>]*>\n?(.*?)</textarea>', form))
    for tag in re.findall(r"<input [^>]*>", form):
        given = dict(re.findall(r'(\w+)="([^"]*)"', tag))
        if given.get("type") not in ("radio", "checkbox") or tag.endswith(" checked>"):
            found[given["name"]] = given.get("value", "")
    return {name: re.sub(r"\r?\n", "\r\n", unescape(value)) for name, value in found.items()}
