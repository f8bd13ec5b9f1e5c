"""Send a stream of JSON documents, one per line. An empty document is a heartbeat: nothing else was sent for 5 s."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import AsyncGenerator
from typing import Any

import orjson
from aiohttp import web

from services.console import defects
from services.console.api import access
from services.console.api.requests import PERSON
from services.console.errors import ConsoleError

HEARTBEAT = 5.0  # s
PATIENCE = 1.0  # s; an error that occurs earlier is answered with its own HTTP status
ENDING = web.AppKey("ending", asyncio.Event)  # set when this console stops: clients connect to another one
_LAST = object()


async def send(request: web.Request, documents: AsyncGenerator[Any, None]) -> web.StreamResponse:
    """Send the documents until there are no more or the client is gone. Then close `documents`.

    A list has several documents, which is much faster for many. After an error, the last document is {"error": ...}.
    """
    response = web.StreamResponse(headers={"Content-Type": "application/x-ndjson", "Cache-Control": "no-store"})
    async with contextlib.aclosing(documents):
        try:
            async with access.lasting(request):
                await _send(request, response, documents)
        except ConnectionResetError:  # the client needs no more
            return response
        except Exception as error:
            if not response.prepared:
                raise
            known = error if isinstance(error, ConsoleError) else defects.defect(error, request.path)
            await _write(request, response, known.document())
    if not response.prepared:
        await response.prepare(request)
    return response


async def _send(request: web.Request, response: web.StreamResponse, documents: AsyncGenerator[Any, None]) -> None:
    ending = asyncio.create_task(request.app[ENDING].wait())
    following = asyncio.create_task(_next(documents))
    patience = PATIENCE
    try:
        while True:
            await asyncio.wait({following, ending}, timeout=patience, return_when=asyncio.FIRST_COMPLETED)
            if ending.done() or request[PERSON].until < time.time():  # the client connects again, and is refused
                return
            document: Any = {}
            if following.done():
                document = following.result()
                if document is _LAST:
                    return
                following = asyncio.create_task(_next(documents))
            await _write(request, response, document)
            patience = HEARTBEAT
    finally:
        ending.cancel()
        following.cancel()
        await asyncio.wait({following})


async def _next(documents: AsyncGenerator[Any, None]) -> Any:
    return await anext(documents, _LAST)


async def _write(request: web.Request, response: web.StreamResponse, document: Any) -> None:
    if not response.prepared:
        await response.prepare(request)
    several = document if isinstance(document, list) else [document]
    await response.write(b"".join(orjson.dumps(each, option=orjson.OPT_APPEND_NEWLINE) for each in several))
