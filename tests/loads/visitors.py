"""Requests as a public site gets them: many clients and paths, and answers of many sizes and durations."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Iterator

import aiohttp
from aiohttp import web

HOSTS = {"shop.example.com": 6, "api.example.com": 3, "blog.example.com": 1}  # with their weights
_WORDS = ("cart", "products", "search", "users", "orders", "images", "login", "checkout", "news", "help", "offers")
_AGENTS = ("Mozilla/5.0 (X11; Linux x86_64) Firefox/{}.0", "Mozilla/5.0 (iPhone) Safari/{}.1", "okhttp/4.{}")
_PER_CLIENT = 15  # requests, on average


def _paths(chance: random.Random) -> Iterator[str]:
    while True:
        word, other = chance.choices(_WORDS, k=2)
        yield chance.choices(
            (
                "/",
                f"/static/{word}.{chance.randrange(20)}.js",
                f"/{word}/{int(chance.paretovariate(0.4)) % 100_000}",
                f"/search?q={word}+{other}&page={chance.randrange(9)}",
                f"/{word}/{chance.randbytes(12).hex()}",
            ),
            (10, 30, 40, 15, 5),
        )[0]


async def _answer(request: web.Request) -> web.Response:
    """Answer the same request in the same way for each release."""
    chance = random.Random(request.headers.get("Seed"))
    await asyncio.sleep(min(2, chance.lognormvariate(2.5, 1) / 1000))
    status = chance.choices((200, 304, 302, 404, 500), (850, 80, 30, 35, 5))[0]
    size = min(200_000, int(chance.lognormvariate(8, 1.3)))
    return web.Response(status=status, body=bytes(size) if status == 200 else b"")


async def visit(edge: int, application: int, requests: int, rate: float, seed: int) -> None:
    """Serve the application on its port, and send requests to the edge's. It must trust X-Forwarded-For."""
    chance = random.Random(seed)
    clients = [".".join(str(chance.randrange(1, 224)) for _ in range(4)) for _ in range(requests // _PER_CLIENT + 1)]
    runner = web.ServerRunner(web.Server(_answer))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", application).start()

    async def send(method: str, path: str, headers: dict[str, str]) -> None:
        async with session.request(method, path, headers=headers, allow_redirects=False) as answer:
            await answer.read()

    try:
        async with aiohttp.ClientSession(f"http://127.0.0.1:{edge}") as session, asyncio.TaskGroup() as group:
            due = asyncio.get_running_loop().time()
            for number, path in zip(range(requests), _paths(chance), strict=False):
                due += chance.expovariate(rate)
                await asyncio.sleep(due - asyncio.get_running_loop().time())
                headers = {"Host": chance.choices(list(HOSTS), list(HOSTS.values()))[0], "Seed": f"{seed} {number}"}
                headers["X-Forwarded-For"] = chance.choice(clients)
                headers["User-Agent"] = chance.choice(_AGENTS).format(chance.randrange(90, 140))
                group.create_task(send(chance.choices(("GET", "POST"), (9, 1))[0], path, headers))
    finally:
        await runner.cleanup()
