"""Manage the tokens of CI systems. Members create them for their teams."""

from __future__ import annotations

import time
from dataclasses import dataclass
from typing import Any

from aiohttp import web

from services.console import audit
from services.console.api.people import ACCOUNTS, still_permitted
from services.console.api.requests import CONSOLE, body, permit, source
from services.console.errors import ConsoleError, Exit
from services.console.platform import removals
from utopia_lib.model.names import is_label
from utopia_lib.service.accounts import grants
from utopia_lib.service.accounts.people import ACTIONS, ON_REQUEST, PREVIEW, PREVIEWS, TEAM, is_name
from utopia_lib.service.accounts.robots import DAY, Owner, Robots

MOST_DAYS = 1000


@dataclass(frozen=True, slots=True)
class Wanted:
    """A new token."""

    name: str
    team: str
    days: int = 365
    actions: tuple[str, ...] = ACTIONS
    also: tuple[str, ...] = ()  # for clients that do not know the default


async def listed(request: web.Request) -> web.Response:
    """Return all CI tokens without their secrets."""
    return web.json_response({"tokens": await rows(request)})


async def rows(request: web.Request) -> list[dict[str, Any]]:
    """Return what the API and the dashboard show of each CI token."""
    store = request.app[CONSOLE].store
    tokens = await Robots(store).list()
    orphans = {each.title for each in await grants.orphans(store, tokens)}
    return [
        {
            "name": each.name,
            "team": each.team,
            "actions": each.actions,
            "expires": int(each.expires),
            "by": each.by,
            "scope": each.scope,
            **({"orphan": True} if each.title in orphans else {}),
        }
        for each in tokens
    ]


async def create(request: web.Request) -> web.Response:
    """Return a new token. It is shown only once."""
    wanted = await body(request, Wanted)
    person = permit(request, "tokens", wanted.team)
    known, actions = (*ACTIONS, *ON_REQUEST, PREVIEW), tuple(dict.fromkeys((*wanted.actions, *wanted.also)))
    problems = [f"action {each!r}: use {', '.join(known)}" for each in actions if each not in known]
    if not is_label(wanted.team):
        problems.append(f"team {wanted.team!r}: use a-z, 0-9 and '-'")
    if not is_name(wanted.name):
        problems.append(f"name {wanted.name!r}: use a-z, 0-9, '.', '_' and '-'")
    elif await request.app[ACCOUNTS].exists(wanted.name):
        problems.append(f"{wanted.name} is a person")
    if not 1 <= wanted.days <= MOST_DAYS:
        problems.append(f"days {wanted.days}: use 1 to {MOST_DAYS}")
    owner = Owner(wanted.team, wanted.name)
    robots = Robots(request.app[CONSOLE].store)
    scope = PREVIEWS if PREVIEW in wanted.actions and set(ACTIONS).isdisjoint(wanted.actions) else TEAM
    token = (
        None if problems else await robots.create(owner, days=wanted.days, by=person.name, actions=actions, scope=scope)
    )
    if token is None:
        problems = problems or [f"team {wanted.team} has a token {wanted.name}: remove it first, or use another name"]
        raise ConsoleError("no token was created", status=Exit.USAGE, http=400, lines=problems)
    await still_permitted(request, "tokens", wanted.team)
    audit.record(person.name, "create token", "ok", source=source(request), token=f"{wanted.team}/{wanted.name}")
    return web.json_response({"token": token, "expires": int(time.time() + wanted.days * DAY), "scope": scope})


async def remove(request: web.Request) -> web.Response:
    """Make a token invalid."""
    return web.json_response(await revoked(request))


async def revoked(request: web.Request) -> dict[str, str]:
    """Revoke the token in the path, and record it. Return a warning, if there is one. Raise ConsoleError."""
    owner = Owner(request.match_info["team"], request.match_info["name"])
    person = permit(request, "tokens", owner.team)
    if not await Robots(request.app[CONSOLE].store).remove(owner):
        raise ConsoleError(f"team {owner.team} has no token {owner.name}", status=Exit.USAGE, http=404)
    audit.record(person.name, "remove token", "ok", source=source(request), token=f"{owner.team}/{owner.name}")
    return await removals.warning(request.app[CONSOLE])


ROUTES = (
    web.get("/v1/tokens", listed),
    web.post("/v1/tokens", create),
    web.delete("/v1/tokens/{team}/{name}", remove),
)
