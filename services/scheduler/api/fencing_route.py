"""/v2/tickets. Not in Marathon."""

from __future__ import annotations

from aiohttp import web

from services.scheduler.api import answers
from services.scheduler.api.answers import Refusal
from services.scheduler.api.context import Context


async def post(context: Context, _request: web.Request) -> web.StreamResponse:
    """Return a new ticket. The server has checked that the login may change all applications."""
    ticket = await context.tickets.issue()
    if not await context.leadership.confirm():  # a former leader cannot void the ticket of its successor
        raise Refusal(503, "Could not determine the current leader")
    return answers.document({"ticket": ticket})
