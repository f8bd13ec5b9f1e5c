"""A release is live when its address answers."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from services.console.platform import edge
from services.router import haproxy

CHECKED = "/health"


async def requests_until_routed(statuses: list[int], path: str) -> tuple[bool, list[tuple[str, str]]]:
    """Return whether the edge has the route, and the host names and paths of all requests."""
    seen: list[tuple[str, str]] = []

    async def answer(request: web.Request) -> web.Response:
        seen.append((request.headers["Host"], request.path))
        return web.Response(status=statuses[min(len(seen), len(statuses)) - 1])

    application = web.Application()
    application.router.add_get("/{path:.*}", answer)
    runner = web.AppRunner(application)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    try:
        address = "{}:{}".format(*runner.addresses[0])
        return not (await edge.probe([address, "127.0.0.1:1"], "cart.example.com", path)).failing, seen
    finally:
        await runner.cleanup()


@pytest.mark.parametrize(
    ("statuses", "path", "number"),
    [([200], CHECKED, 1), ([503, 404, 200], CHECKED, 3), ([503, 404], "", 2), ([401], CHECKED, 1)],
)
def test_the_route_is_there(statuses: list[int], path: str, number: int) -> None:
    found, seen = asyncio.run(requests_until_routed(statuses, path))
    assert found
    assert seen == [("cart.example.com", path or "/")] * number


def test_patience_ends(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(edge, "SECONDS", 0.5)
    assert asyncio.run(requests_until_routed([503], CHECKED))[0] is False


def test_an_unknown_host_name_is_no_answer_of_the_application() -> None:
    pages = [f"<p>{edge._UNKNOWN_HOST.decode()}.</p>", "no such page"]
    template = Path(haproxy.__file__).with_name("files") / "haproxy.cfg.j2"
    assert edge._UNKNOWN_HOST in template.read_bytes()

    async def answer(_request: web.BaseRequest) -> web.Response:
        return web.Response(status=404, text=pages.pop(0))

    async def probe() -> edge.Probe:
        async with RawTestServer(answer) as server:
            return await edge.probe([f"{server.host}:{server.port}"], "cart.example.com", "")

    found = asyncio.run(probe())
    assert (len(found.serving), found.failing, pages) == (1, {}, [])


def test_a_health_path_cannot_change_the_address() -> None:
    async def answer(request: web.BaseRequest) -> web.Response:
        seen.append(request.path)
        return web.Response()

    async def probe() -> str:
        async with RawTestServer(answer) as server:
            address = f"{server.host}:{server.port}"
            await edge.probe([address], "cart.example.com", f"@{address}/up")
            return address

    seen: list[str] = []
    address = asyncio.run(probe())
    assert seen == [f"/@{address}/up"]
