"""Serve the registry's API: check the login and the rights of each request, then pass it on."""

from __future__ import annotations

import asyncio
import base64
import logging
from collections.abc import AsyncIterator, Mapping
from functools import partial

from aiohttp import web

from services.registry import private, rights, stock
from services.registry.errors import RegistryError, denied, unauthorized
from services.registry.owners import Owners
from services.registry.pair import Handler, Pair
from services.registry.peer import MARK
from services.registry.pushes import Pushes
from services.registry.relay import Relay
from utopia_lib.service import logins
from utopia_lib.service.accounts.people import Person, belongs
from utopia_lib.service.accounts.watch import watching

log = logging.getLogger(__name__)
AGENT = Person("agent")  # has no team: it may only pull
BACKUP = Person("backup", operator=True)  # restores the images of all teams, also while ZooKeeper knows no one


class Front:
    """`pullers`, `backup`: logins of the agents and the backup service, user -> password. They need no ZooKeeper."""

    def __init__(
        self,
        relay: Relay,
        owners: Owners,
        pushes: Pushes,
        pullers: Mapping[str, str],
        backup: Mapping[str, str] | None = None,
        *,
        private_teams: bool = True,
        folder: str = "",
        pair: Pair | None = None,
    ) -> None:
        self._folder, self._pair = folder, pair
        self._relay, self._owners, self._pushes, self._pullers = relay, owners, pushes, pullers
        self._backup, self._private = backup or {}, private_teams

    def application(self) -> web.Application:
        """Return the HTTP application."""
        app = web.Application()
        app.cleanup_ctx.append(self._opened)
        app.router.add_get("/health", self._health)
        if self._folder:
            app.router.add_post("/lacking", partial(self._for_agents, self._lacking))
        for method, path, handler in self._pair.routes() if self._pair else ():
            app.router.add_route(method, path, partial(self._for_agents, handler))
        app.router.add_route("*", "/{path:.*}", self._answer)
        return app

    async def _opened(self, _app: web.Application) -> AsyncIterator[None]:
        yield
        await self._relay.close()
        if self._pair:
            await self._pair.close()

    async def _health(self, _request: web.Request) -> web.Response:
        well = await self._relay.healthy()
        return web.Response(status=200 if well else 503, text="OK\n" if well else "docker-registry does not answer\n")

    async def _for_agents(self, handler: Handler, request: web.Request) -> web.StreamResponse:
        if not logins.allowed(request.headers.get("Authorization", ""), self._pullers):
            return unauthorized("this needs the login of the agents").response()
        try:
            return await handler(request)
        except RegistryError as error:
            return error.response()

    async def _lacking(self, request: web.Request) -> web.Response:
        """Answer a JSON list of images with those that this registry's own storage lacks."""
        try:
            images = await request.json()
        except (ValueError, RecursionError):
            images = None
        if not (isinstance(images, list) and all(isinstance(each, str) for each in images)):
            return RegistryError(400, "NAME_INVALID", "expected a JSON list of images").response()
        return web.json_response(await asyncio.to_thread(stock.lacking, self._folder, images))

    async def _answer(self, request: web.Request) -> web.StreamResponse:
        try:
            person = await self._person(request.headers.get("Authorization", ""))
            rights.check(person, request.method, request.path)
            if person is BACKUP and request.method == "DELETE":
                raise denied("the backup service may not delete images")
            query = None
            if self._private and person is not AGENT and not person.operator:
                query = private.checked(person, request)
                if request.path == private.CATALOGUE:
                    return await private.catalogue(person, request, self._relay)
            is_peer, answer = person is AGENT and MARK in request.headers, self._relay.answer
            if self._pair and not is_peer:
                answer = partial(self._pair.answer, is_restore=person is BACKUP)
            async with watching(partial(self._check_again, request, person)):
                if rights.pushes(request.method, request.path) and not is_peer:
                    async with self._pushes.request():
                        response = await answer(request, query)
                else:
                    response = await answer(request, query)
        except RegistryError as error:
            return error.response()
        if request.method not in rights.READING and "/manifests/" in request.path and response.status < 300:
            log.info("%s %s %s", person.name, request.method, request.path)
        return response

    async def _check_again(self, request: web.Request, before: Person) -> None:
        """End a transfer whose login has ended, or has lost the team. Raise RegistryError."""
        try:
            now = await self._person(request.headers["Authorization"])
            team = rights.repository(request.path).partition("/")[0]
            if belongs(before, team) and not belongs(now, team):
                raise denied(f"{now.name} has left team {team}")
        except RegistryError:
            if request.transport:  # the status may be sent, so only a broken connection can show the failure
                request.transport.abort()
            raise

    async def _person(self, header: str) -> Person:
        """Return the owner of a login. The token is the password; the user name is free. Raise RegistryError."""
        if not header:
            raise unauthorized("log in first: run `utopia login`")
        if logins.allowed(header, self._pullers):
            return AGENT
        if logins.allowed(header, self._backup):
            return BACKUP
        return await self._owners.of(_password(header))


def _password(header: str) -> str:
    try:
        scheme, encoded = header.split(" ", 1)
        _user, password = base64.b64decode(encoded, validate=True).decode().split(":", 1)
    except ValueError:
        raise unauthorized("the login must be a user name and a token") from None
    if scheme.lower() != "basic":
        raise unauthorized("the login must be a user name and a token")
    return password
