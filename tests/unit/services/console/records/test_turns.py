"""Waiting clients keep the order of their arrival."""

import asyncio
import random
import time
from unittest import mock

from stand_ins.small_console import serving, small_console, token_of

from services.console.records import turns


def test_the_order_survives_renewals_and_clients_that_disappear():
    async def check():
        store, chance, waiting = small_console().store, random.Random(1), []
        for step in range(60):
            now = step * 8.0
            waiting.append(f"dev{step}")
            await turns.hold(store, "a/b", "1", waiting[-1], now)
            if chance.random() < 0.7:
                await turns.leave(store, "a/b", "1", waiting.pop(chance.randrange(len(waiting))), now)
            for name in chance.sample(waiting, len(waiting)):
                assert await turns.hold(store, "a/b", "1", name, now) == waiting[: waiting.index(name)]
        assert waiting
        assert await turns.hold(store, "a/b", "1", "late", now + turns.SECONDS) == []

    asyncio.run(check())


def test_an_answer_waits_only_if_the_client_knows_its_place(monkeypatch):
    moved_up = mock.AsyncMock(return_value=[])
    monkeypatch.setattr(turns, "moved_up", moved_up)

    async def check():
        console = small_console()
        headers = {"Authorization": f"Bearer {await token_of(console)}"}
        await turns.hold(console.store, "shop/a", "1", "dev2", time.time() + 3600)
        async with serving(console) as client:

            async def ask(query):
                path = f"/v1/apps/shop/a/turns/{'2' * 16}?{query}"
                return await (await client.post(path, json={"do": "deploy"}, headers=headers)).json()

            assert await ask("") == await ask("behind=2&wait=5") == {"ahead": ["dev2"]}
            assert await ask("behind=1&wait=99") == {"ahead": []}
            assert (await ask("wait=-1"))["error"]["what"] == "wait: expected a number, found -1"
        moved_up.assert_awaited_once_with(console.store, "shop/a", "2" * 16, "dev1", ["dev2"], seconds=5)

    asyncio.run(check())


def test_only_the_team_takes_places():
    async def check():
        console = small_console()
        headers = {"Authorization": f"Bearer {await token_of(console)}"}
        async with serving(console) as client:

            async def take(team, digit):
                return await client.post(
                    f"/v1/apps/{team}/a/turns/{digit * 16}", json={"do": "deploy"}, headers=headers
                )

            assert [(await (await take("shop", digit)).json())["ahead"] for digit in "121"] == [[], ["dev1"], []]
            assert (await take("other", "1")).status == 403

    asyncio.run(check())
