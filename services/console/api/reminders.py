"""Remind of what only time makes worse: tokens that end, and data that was set aside."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Sequence

from aiohttp import hdrs, web

from services.console import audit
from services.console.api.people import CLIENTS, FAILURES, _count_attempt
from services.console.api.requests import CONSOLE, PERSON, permit, source
from services.console.data import claims, listing
from services.console.errors import ConsoleError
from services.console.platform.context import Console
from services.console.records.documents import Json
from utopia_lib.console import ending
from utopia_lib.service import logins
from utopia_lib.service.accounts import grants
from utopia_lib.service.accounts.people import ON_REQUEST, OPERATOR, PREVIEWS, Person
from utopia_lib.service.accounts.robots import DAY, Robots

PATH = "/v1/reminders"
_LOGIN_SECONDS = 7 * DAY  # before the end of a person's login
_WAIT_SECONDS = 0.8  # `bootstrap status` has little time
_KEPT_SECONDS = 60  # hosts read all folders to measure them
_PASSWORD = web.AppKey("reminders: password", str)
_MEASURED = web.AppKey("reminders: measured", dict[str, Json])


def add_to(app: web.Application, operator_password: str) -> None:
    """Add the route, and the warning in each answer to a token that ends soon."""
    app[_PASSWORD], app[_MEASURED] = operator_password, {}
    app.on_response_prepare.append(_warn)
    app.add_routes(ROUTES)


def first_operator(request: web.Request) -> Person | None:
    """Return the first operator if a request for the reminders has that password. A login would store a token.

    Wrong passwords count with those of logins. Raise ConsoleError after too many.
    """
    password, given = request.app[_PASSWORD], request.headers.get(hdrs.AUTHORIZATION, "")
    if request.path != PATH or given.partition(" ")[0].lower() != "basic":
        return None
    key, client = _count_attempt(request, OPERATOR)
    if not (password and logins.allowed(given, {OPERATOR: password})):
        audit.record(OPERATOR, "login", "rejected", source=source(request))
        return None
    # Not `succeeded`: each `bootstrap status` would give new attempts to others behind the same address.
    request.app[FAILURES].undo(key)
    request.app[CLIENTS].undo(client)
    return Person(OPERATOR, operator=True)


async def reminders(request: web.Request) -> web.Response:
    """Return the CI tokens near their end or without an owner, and unused data folders. Only for operators."""
    permit(request, "reminders")
    console, now = request.app[CONSOLE], time.time()
    robots = await Robots(console.store).list()
    tokens = [
        {
            "team": each.team,
            "name": each.name,
            "expires": int(each.expires),
            "renewal": _renewal(each.team, each.actions, each.scope),
        }
        for each in robots
        if abs(each.expires - now) < ending.TOKEN_SECONDS
    ]
    ownerless = await grants.orphans(console.store, robots)
    orphans = [{"team": each.team, "name": each.name, "by": each.by} for each in ownerless]
    measured = request.app[_MEASURED]
    try:
        async with asyncio.timeout(_WAIT_SECONDS):
            await console.shared.get("set aside", lambda: _measure(console, measured), _KEPT_SECONDS)
        problem = ""
    except TimeoutError:  # it goes on, for the next request
        problem = "the hosts are still measuring"
    except ConsoleError as error:
        problem = error.what
    return web.json_response(
        {"tokens": tokens, "orphans": orphans, "set_aside": measured.get("last"), "problem": problem}
    )


async def _measure(console: Console, measured: dict[str, Json]) -> None:
    found = await listing.folders(console, []) if console.settings.agents else {}
    left = [each for each in found.get("folders", ()) if each["state"] == claims.LEFT]
    former = [each for each in found.get("former", ()) if each["state"] == listing.FORMER]
    measured["last"] = {"at": int(time.time()), "folders": [*left, *former], "unanswered": found.get("unanswered", [])}


async def _warn(request: web.Request, response: web.StreamResponse) -> None:
    person = request.get(PERSON)
    if person and hdrs.AUTHORIZATION in request.headers and (text := _warning(request.app[CONSOLE], person)):
        response.headers[ending.HEADER] = text


def _warning(console: Console, person: Person) -> str:
    left = person.until - time.time()
    if person.actions is not None and left < ending.TOKEN_SECONDS:
        step = _renewal(person.teams[0], person.actions, person.scope)
        return f"the CI token {person.name} {ending.when(person.until)}; a member of the team replaces it: {step}"
    # A company's login is short by design. It would get this warning from its first minute.
    short = console.settings.login.hours * 3600 if console.settings.login else 0
    if person.actions is None and left < _LOGIN_SECONDS and not short / 4 < left <= short:
        return f"your login {ending.when(person.until)}; to renew it: utopia login {console.settings.url}"
    return ""


def _renewal(team: str, actions: Sequence[str], scope: str) -> str:
    """Return the command for a token with the same scope and additional rights."""
    options = ["--only-previews"] * (scope == PREVIEWS) + [f"--also {each}" for each in actions if each in ON_REQUEST]
    return " ".join([f"utopia admin tokens add NEW_NAME --team {team}", *options])


ROUTES = (web.get(PATH, reminders),)
