"""Serve the developers' part of the manual. It needs no login: it explains how to get one."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

from aiohttp import web

import services
from services.console.api.requests import PERSON
from services.console.errors import AwayError, ConsoleError, Exit
from services.console.pages import manual_search, session
from services.console.pages.rendering import HEADERS, page

_FOLDER = Path(services.__file__).parents[1] / "manual"  # packaging/services/manual.py writes it into a release
_LONGEST_QUERY = 100


async def _index(request: web.Request) -> web.Response:
    """Return the contents, or the results of a search."""
    query = request.query.get("q", "").strip()
    if len(query) > _LONGEST_QUERY:
        raise ConsoleError(f"a search has at most {_LONGEST_QUERY} characters", status=Exit.USAGE, http=400)
    return await _shown(request, name="", query=query, hits=manual_search.hits(_pages(_FOLDER), query))


async def _one(request: web.Request) -> web.StreamResponse:
    """Return a page, or a file that a page links to. A page also has the address by which messages name it."""
    name = request.match_info["page"].removesuffix(".md")
    if name in _pages(_FOLDER):
        return await _shown(request, name=name, query="")
    if name in _files(_FOLDER):
        return web.FileResponse(_FOLDER / name, headers={**HEADERS, "Cache-Control": "no-cache"})
    if not name:
        return await _index(request)
    raise ConsoleError("the developers' manual has no such page", status=Exit.USAGE, http=404)


async def _shown(request: web.Request, **values: Any) -> web.Response:
    with suppress(AwayError):  # only the header needs the person, so the manual also works without ZooKeeper
        if person := await session.person(request):
            request[PERSON] = person
    return page(request, "manual.html", pages=_pages(_FOLDER), longest=_LONGEST_QUERY, **values)


@cache
def _pages(folder: Path) -> Mapping[str, Any]:
    try:
        return dict(json.loads((folder / "pages.json").read_bytes()))
    except FileNotFoundError:
        cause = "it runs from a checkout; only a release contains the rendered pages"
        raise ConsoleError("this console has no manual", status=Exit.USAGE, http=404, cause=cause) from None


@cache
def _files(folder: Path) -> frozenset[str]:
    return frozenset(path.relative_to(folder).as_posix() for path in folder.rglob("*") if path.is_file())


ROUTES = (web.get("/docs", _index), web.get("/docs/{page:.*}", _one))
