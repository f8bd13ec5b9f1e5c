"""A patient request reaches a slow endpoint, and still leaves a hanging one as soon as any other does."""

from __future__ import annotations

import asyncio

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from services.console.errors import AwayError
from services.console.platform import service


def first_answer(*kinds: str) -> str:
    """Return the kind of the endpoint that answers. A `slow` one waits until the last one is asked."""

    async def body() -> str:
        all_asked, never = asyncio.Event(), asyncio.Event()

        async def handle(request: web.Request) -> web.Response:
            number = int(request.match_info["number"])
            if number == len(kinds) - 1:
                all_asked.set()
            if kinds[number] != "quick":
                await (all_asked if kinds[number] == "slow" else never).wait()
            return web.json_response(kinds[number])

        app = web.Application()
        app.router.add_get("/{number}/apps", handle)
        async with TestServer(app) as server:
            asked = service.Service("Marathon", [str(server.make_url(f"/{each}")) for each in range(len(kinds))])
            try:
                return str((await asked.request("GET", "/apps", seconds=0.05, patient=True)).document)
            finally:
                never.set()
                await asked.close()

    return asyncio.run(body())


@pytest.mark.parametrize(
    ("kinds", "answering"), [(("slow", "hangs", "hangs"), "slow"), (("hangs", "hangs", "quick"), "quick")]
)
def test_the_first_answer_counts(kinds: tuple[str, ...], answering: str) -> None:
    assert first_answer(*kinds) == answering


def test_patience_ends(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(service, "PATIENT_SECONDS", 0.1)
    with pytest.raises(AwayError, match="Marathon does not answer"):
        first_answer("hangs", "hangs")
