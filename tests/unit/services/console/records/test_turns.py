"""Waiting clients keep the order of their arrival."""

import asyncio
import random

from small_console import serving, small_console, token_of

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
