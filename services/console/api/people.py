"""Log in, and manage people. Only operators see and change the accounts."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from aiohttp import hdrs, web

from services.common.accounts.accounts import TOKEN_SECONDS, Accounts, Login, NameTakenError
from services.common.accounts.attempts import Attempts, counted_as
from services.common.accounts.people import Person, is_name
from services.common.accounts.robots import Robots
from services.console import audit
from services.console.api.requests import CONSOLE, PERSON, body, permit, source
from services.console.errors import ConsoleError, Exit, unchanged
from services.console.platform import removals
from utopia.model.names import is_label

ACCOUNTS = web.AppKey("accounts", Accounts)
FAILURES = web.AppKey("failures", Attempts)  # by name and address
CLIENTS = web.AppKey("clients", Attempts)  # by address: the check of a password costs time that all logins share


@dataclass(frozen=True, slots=True)
class Password:
    """What a person types to log in."""

    name: str
    password: str


@dataclass(frozen=True, slots=True)
class Invited:
    """The person whom an operator invites."""

    name: str
    teams: tuple[str, ...] = ()
    operator: bool = False


async def log_in(request: web.Request) -> web.Response:
    """Return a token for a name and a password."""
    return web.json_response(answer(await checked(request, await body(request, Password))))


async def checked(request: web.Request, given: Password, seconds: float = TOKEN_SECONDS) -> Login:
    """Return a new token that is valid for `seconds`. Raise ConsoleError for a wrong password, and for too many."""
    failures, clients = request.app[FAILURES], request.app[CLIENTS]
    name = given.name if is_name(given.name) else ""  # a person may have typed the password here
    key, client = _count_attempt(request, name)
    try:
        login = await request.app[ACCOUNTS].login(name, given.password, seconds)
    except BaseException:  # no one learned whether the password is right
        failures.undo(key)
        clients.undo(client)
        raise
    audit.record(name, "login", "ok" if login else "rejected", source=source(request))
    if login is None:
        raise _rejected("the name or the password is wrong", next_step="an operator can send you a new link")
    failures.succeeded(key)
    clients.undo(client)
    return login


def _count_attempt(request: web.Request, name: str) -> tuple[str, str]:
    """Count a failure, and return its keys in FAILURES and CLIENTS. Raise ConsoleError after too many."""
    client, failures, clients = counted_as(source(request)), request.app[FAILURES], request.app[CLIENTS]
    key = f"{name} {client}"
    if wait := max(failures.wait(key), clients.wait(client)):
        minutes = f"{wait / 60:.0f} minutes" if wait > 90 else "a minute"
        raise _rejected("too many wrong passwords", http=429, next_step=f"try again in {minutes}")
    failures.failed(key)  # before the check, so that attempts at the same time count, too
    clients.failed(client)
    return key, client


async def log_out(request: web.Request) -> web.Response:
    """Make the token of this request invalid."""
    await request.app[ACCOUNTS].logout(request.headers[hdrs.AUTHORIZATION].partition(" ")[2].strip())
    return web.json_response(await removals.warning(request.app[CONSOLE]))


async def me(request: web.Request) -> web.Response:
    """Return the person who sent the request."""
    return web.json_response(document(request[PERSON]))


async def everyone(request: web.Request) -> web.Response:
    """Return all accounts."""
    return web.json_response({"people": await listed(request)})


async def listed(request: web.Request) -> list[dict[str, Any]]:
    """Return all accounts to an operator. Raise ConsoleError."""
    permit(request, "people")
    accounts = await request.app[ACCOUNTS].list()
    return [
        {**document(each.person), "invited_until": int(each.invited_until), "company": bool(each.subject)}
        for each in accounts
    ]


async def invite(request: web.Request) -> web.Response:
    """Create an account, or change its teams. Return a link with which the person chooses a password."""
    permit(request, "people")  # before errors in the body
    return web.json_response(await invitation(request, await body(request, Invited)))


async def invitation(request: web.Request, wanted: Invited) -> dict[str, Any]:
    """Invite a person for an operator, and record it. Return the person and the link. Raise ConsoleError."""
    operator = permit(request, "people")
    if problems := await _problems(request, wanted):
        raise ConsoleError("no account was created", status=Exit.USAGE, http=400, lines=problems)
    is_change = await request.app[ACCOUNTS].exists(wanted.name)
    try:
        code = await request.app[ACCOUNTS].invite(wanted.name, wanted.teams, wanted.operator)
    except NameTakenError as error:
        raise unchanged(
            f"{wanted.name} uses the company login",
            409,
            "change the person's groups at the provider, or choose another name",
            status=Exit.USAGE,
        ) from error
    teams = sorted(set(wanted.teams))
    audit.record(
        operator.name, "invite", "ok", source=source(request), person=wanted.name, teams=teams, operator=wanted.operator
    )
    person = {"name": wanted.name, "teams": teams, "operator": wanted.operator}
    warning = await removals.warning(request.app[CONSOLE]) if is_change else {}
    return {"person": person, "link": f"{request.app[CONSOLE].settings.url}/welcome/{code}", **warning}


async def remove(request: web.Request) -> web.Response:
    """Delete an account. Return the CI tokens that the person created: they stay valid."""
    operator, name = permit(request, "people"), request.match_info["name"]
    account = await request.app[ACCOUNTS].read(name, newest=True)
    if not await request.app[ACCOUNTS].remove(name):
        raise ConsoleError(f"there is no account {name}", status=Exit.USAGE, http=404)
    audit.record(operator.name, "remove", "ok", source=source(request), person=name)
    warning = await removals.warning(request.app[CONSOLE])
    tokens = [
        f"{robot.team}/{robot.name}" for robot in await Robots(request.app[CONSOLE].store).list() if robot.by == name
    ]
    return web.json_response(
        {"tokens": tokens, **({"company": True} if account and account.subject else {}), **warning}
    )


async def _problems(request: web.Request, wanted: Invited) -> list[str]:
    """Return all reasons against an account."""
    problems = [f"team {team!r}: use a-z, 0-9 and '-'" for team in wanted.teams if not is_label(team)]
    if not is_name(wanted.name):
        problems.append(f"name {wanted.name!r}: use a-z, 0-9, '.', '_' and '-'")
    elif wanted.name in {robot.name for robot in await Robots(request.app[CONSOLE].store).list()}:
        problems.append(f"{wanted.name} is the name of a CI token")
    if not wanted.teams and not wanted.operator:
        problems.append("a person needs a team, or is an operator")
    return problems


def answer(login: Login) -> dict[str, Any]:
    """Return what a client gets after a login."""
    return {"token": login.token, "expires": int(login.expires), "person": document(login.person)}


def document(person: Person) -> dict[str, Any]:
    """Return what the API shows of a person."""
    return {"name": person.name, "teams": list(person.teams), "operator": person.operator}


def _rejected(what: str, *, http: int = 401, next_step: str) -> ConsoleError:
    return ConsoleError(what, status=Exit.NO_PERMISSION, http=http, next_steps=(next_step,))


ROUTES = (
    web.post("/v1/login", log_in),
    web.post("/v1/logout", log_out),
    web.get("/v1/me", me),
    web.get("/v1/people", everyone),
    web.post("/v1/people", invite),
    web.delete("/v1/people/{name}", remove),
)
