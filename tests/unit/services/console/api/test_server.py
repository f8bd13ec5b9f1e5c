"""What every request meets: the login, the limits, and errors that people can act on."""

from __future__ import annotations

import asyncio
import functools
import math
import re
from collections.abc import AsyncGenerator, Awaitable, Callable
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

import pytest
from aiohttp import web
from stand_ins.small_console import Tree, serving, small_console, token_of
from yarl import URL

from bootstrap.base import paths
from services.console import server
from services.console.api import limits, streams
from services.console.api.requests import body, permit
from services.console.errors import AwayError, ConsoleError, Exit

Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]


@pytest.fixture
def route(monkeypatch: pytest.MonkeyPatch) -> Callable[[Handler], None]:
    """Add a handler for POST /try."""

    def add(handler: Handler) -> None:
        module = type("module", (), {"ROUTES": (web.post("/try", handler),)})
        monkeypatch.setattr(server, "MODULES", (*server.MODULES, module))

    return add


async def post(path: str | URL = "/try", tree: Tree | None = None, **more: Any) -> tuple[int, Any]:
    """Return the answer to a member of team shop."""
    console = small_console(tree)
    headers = {"Authorization": f"Bearer {await token_of(console)}"}
    if tree:
        tree.away = True
    async with serving(console) as client, client.post(path, headers=headers, **more) as response:
        return response.status, await response.json()


async def without_login(method: str, path: str, token: str = "") -> tuple[int, Any]:
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    async with serving(small_console()) as client, client.request(method, path, headers=headers) as response:
        return response.status, await response.json()


@pytest.mark.parametrize(
    ("path", "token", "cause"),
    [
        ("/v1/me", "", ""),
        ("/v1/me", "dev1.guessed", "the token is invalid or too old"),
        ("/v1/me", "../leader.guessed", "the token is invalid or too old"),
        ("/v1/me", "shop/ci.guessed", "the token is invalid or too old"),
        ("/unknown", "", ""),
    ],
)
def test_no_token_no_answer(path: str, token: str, cause: str) -> None:
    status, answer = asyncio.run(without_login("GET", path, token))
    assert status == 401
    assert answer["error"]["status"] == Exit.NO_PERMISSION
    assert answer["error"]["cause"] == cause
    assert answer["error"]["next"] == ["utopia login https://utopia.localhost:10443"]


def test_a_token_can_have_any_bytes() -> None:
    async def story() -> bytes:
        async with serving(small_console()) as client:
            reader, writer = await asyncio.open_connection(client.host, client.port)
            writer.write(b"GET /v1/me HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer dev1.\xff\r\n\r\n")
            status = await reader.readline()
            writer.close()
            return status

    assert b" 401 " in asyncio.run(story())


def test_an_address_that_does_not_exist() -> None:
    status, answer = asyncio.run(post("/v2/news"))
    assert (status, answer["error"]["status"]) == (404, Exit.USAGE)
    assert answer["error"]["what"] == "this console does not know POST /v2/news"


@dataclass(frozen=True)
class Wanted:
    name: str
    days: int = 1


@pytest.mark.parametrize(
    ("data", "lines"),
    [
        (b'{"name": 1, "dayz": 2}', ["name: expected a text, found 1", "dayz: no such setting, did you mean days?"]),
        (b"[]", ["expected an object, found []"]),
        (b"{", ["not JSON"]),
    ],
)
def test_all_errors_of_a_body(route: Callable[[Handler], None], data: bytes, lines: list[str]) -> None:
    async def handler(request: web.Request) -> web.Response:
        return web.json_response((await body(request, Wanted)).name)

    route(handler)
    status, answer = asyncio.run(post(data=data))
    assert (status, answer["error"]["status"]) == (400, Exit.USAGE)
    found = answer["error"]["lines"]
    assert all(line.startswith(wanted) for line, wanted in zip(found, lines, strict=True)), found
    assert asyncio.run(post(data=b'{"name": "a"}')) == (200, "a")


def test_a_body_that_is_too_large(route: Callable[[Handler], None]) -> None:
    async def handler(request: web.Request) -> web.Response:
        return web.json_response(len(await request.read()))

    route(handler)
    status, answer = asyncio.run(post(data=b"x" * (server.MOST_BYTES + 1)))
    assert (status, answer["error"]["what"]) == (413, "the request is too large")


@pytest.mark.parametrize(
    ("action", "team", "status", "cause"),
    [
        ("deploy", "shop", 200, ""),
        ("deploy", "pay", 403, "dev1 is not a member of team pay"),
        ("read", "pay", 200, ""),
        ("people", "", 403, "dev1 is not an operator"),
    ],
)
def test_permission(route: Callable[[Handler], None], action: str, team: str, status: int, cause: str) -> None:
    async def handler(request: web.Request) -> web.Response:
        return web.json_response({"error": {"cause": permit(request, action, team) and ""}})

    route(handler)
    found, answer = asyncio.run(post())
    assert (found, answer["error"]["cause"]) == (status, cause)


@pytest.mark.parametrize(
    ("path", "team", "name"),
    [
        ("shop/cart", "shop", "cart"),
        ("shop/..%2Fpay%2Fcart", "", ""),
        ("shop/..%2fpay", "", ""),
        ("shop/%2e%2e", "", ""),
        ("shop%2F..%2Fpay/cart", "", ""),
        ("shop/cart%3Fforce=true", "", ""),
        ("shop/cart%0a", "", ""),
    ],
)
def test_a_path_leads_to_no_other_team(monkeypatch: pytest.MonkeyPatch, path: str, team: str, name: str) -> None:
    """dev1 may change what belongs to team shop."""
    reached: list[tuple[str, str]] = []

    async def handler(request: web.Request) -> web.Response:
        permit(request, "scale", request.match_info["team"])
        reached.append((request.match_info["team"], request.match_info["name"]))
        return web.json_response({})

    module = type("module", (), {"ROUTES": (web.post("/try/{team}/{name}", handler),)})
    monkeypatch.setattr(server, "MODULES", (*server.MODULES, module))
    status, _ = asyncio.run(post(URL(f"/try/{path}", encoded=True)))
    assert (status, reached) == ((200, [(team, name)]) if team else (404, []))


def test_zookeeper_is_away() -> None:
    status, answer = asyncio.run(post("/v1/me", Tree()))
    assert (status, answer["error"]["status"]) == (503, Exit.UNREACHABLE)
    assert answer["error"]["what"] == "ZooKeeper does not answer; nothing was changed"


def test_a_defect_has_a_number(route: Callable[[Handler], None], caplog: pytest.LogCaptureFixture) -> None:
    async def handler(request: web.Request) -> web.Response:
        raise KeyError("secret")

    route(handler)
    status, answer = asyncio.run(post())
    assert (status, answer["error"]["status"]) == (500, Exit.DEFECT)
    number = answer["error"]["what"].partition("(")[2].rstrip(")")
    assert f"defect {number} in POST /try" in caplog.text
    assert "secret" not in str(answer)


def test_a_request_that_takes_too_long(route: Callable[[Handler], None], monkeypatch: pytest.MonkeyPatch) -> None:
    async def handler(request: web.Request) -> web.Response:
        await asyncio.Event().wait()
        return web.Response()

    route(handler)
    monkeypatch.setattr(limits, "SECONDS", 0.05)
    status, answer = asyncio.run(post())
    assert (status, answer["error"]["what"]) == (504, "the console did not finish within 0.05 s")


async def lines(documents: Callable[[], AsyncGenerator[Any, None]], route: Callable[[Handler], None]) -> list[bytes]:
    async def handler(request: web.Request) -> web.StreamResponse:
        return await streams.send(request, documents())

    route(handler)
    console = small_console()
    headers = {"Authorization": f"Bearer {await token_of(console)}"}
    async with serving(console) as client, client.post("/try", headers=headers) as response:
        return [str(response.status).encode(), *(await response.read()).splitlines()]


def test_a_stream(route: Callable[[Handler], None], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(streams, "HEARTBEAT", 0.05)
    monkeypatch.setattr(limits, "SECONDS", 0.1)  # a stream may last longer

    async def documents() -> AsyncGenerator[Any, None]:
        yield {"n": 1}
        await asyncio.sleep(0.2)
        yield {"n": 2}

    found = asyncio.run(lines(documents, route))
    assert found[:3] == [b"200", b'{"n":1}', b"{}"]
    assert found[-1] == b'{"n":2}'


@pytest.mark.parametrize(("first", "expected"), [(False, b"503"), (True, b"200")])
def test_a_stream_with_an_error(route: Callable[[Handler], None], first: bool, expected: bytes) -> None:
    async def documents() -> AsyncGenerator[Any, None]:
        if first:
            yield {"n": 1}
        raise AwayError("Marathon", "")

    status, *rest = asyncio.run(lines(documents, route))
    assert status == expected
    assert b'"what":"Marathon does not answer; nothing was changed"' in rest[-1]


def test_a_stream_whose_client_leaves(route: Callable[[Handler], None], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(streams, "HEARTBEAT", 0.02)
    closed = asyncio.Event()

    async def documents() -> AsyncGenerator[Any, None]:
        try:
            yield {"n": 1}
            await asyncio.Event().wait()
        finally:
            closed.set()

    async def handler(request: web.Request) -> web.StreamResponse:
        return await streams.send(request, documents())

    async def leave() -> None:
        console = small_console()
        headers = {"Authorization": f"Bearer {await token_of(console)}"}
        async with serving(console) as client:
            response = await client.post("/try", headers=headers)
            await response.content.readline()
            response.close()
            async with asyncio.timeout(5):
                await closed.wait()

    route(handler)
    asyncio.run(leave())


def test_a_stream_ends_with_its_console(route: Callable[[Handler], None]) -> None:
    async def documents() -> AsyncGenerator[Any, None]:
        yield {"n": 1}
        await asyncio.Event().wait()

    async def handler(request: web.Request) -> web.StreamResponse:
        return await streams.send(request, documents())

    async def stop() -> bytes:
        console = small_console()
        headers = {"Authorization": f"Bearer {await token_of(console)}"}
        async with serving(console) as client:
            response = await client.post("/try", headers=headers)
            await response.content.readline()
            async with asyncio.timeout(5):
                await client.server.close()
                return await response.read()

    route(handler)
    assert asyncio.run(stop()) == b""


def test_the_documentation_lists_every_path() -> None:
    pages = ("docs/reference/console-api.md", "services/console/README.md", "services/console/pages/README.md")
    text = "".join((paths.CHECKOUT / page).read_text() for page in pages)
    words = {"{team}": "TEAM", "{name}": "NAME", "{code}": "CODE", "{release}": "RELEASE", "{version}": ""}
    words |= {"{file}": "FILE", "{do}": "rollback", "{host}": "HOST", "{rule}": "RULE", "{run}": "ID", "{id}": "ID"}
    words |= {"{former}": "FORMER"}
    routes = server.application(small_console()).router.resources()
    missing = []
    for path in (route.canonical for route in routes):
        shown = functools.reduce(lambda given, word: given.replace(*word), words.items(), path)
        missing += [] if re.search(rf"({re.escape(shown)}|{re.escape(path)})[`\[]", text) else [shown]
    assert missing == []


def test_the_error_document() -> None:
    error = ConsoleError("no", status=Exit.INVALID, http=409, next_steps=("again",), more={"running": {"release": 1}})
    assert error.document() == {
        "error": {"status": 3, "what": "no", "lines": [], "cause": "", "next": ["again"], "findings": []},
        "running": {"release": 1},
    }


def test_a_stream_ends_with_its_login(route: Callable[[Handler], None], monkeypatch: pytest.MonkeyPatch) -> None:
    async def documents() -> AsyncGenerator[Any, None]:
        yield {"n": 1}
        monkeypatch.setattr(streams, "time", SimpleNamespace(time=lambda: math.inf))
        yield {"n": 2}

    assert b'{"n":2}' not in asyncio.run(lines(documents, route))
