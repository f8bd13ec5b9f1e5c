"""The list of previews."""

import asyncio
import time

from clients.browser import ask, fields, login
from stand_ins.planning_console import Planning

from services.console.records import previews


def test_problems_come_first_and_a_member_deletes_a_preview():
    console, now = Planning().console, time.time()
    for name, apps in (("pr-1", []), ("pr-2", ["shop/cart-preview--pr-2"])):
        made = previews.Preview(by="ci", at=now, until=now + 3600, apps=apps)
        asyncio.run(previews.change(console.store, "shop", name, lambda *_, made=made: made))
    token, path = login(console), "/previews/shop/pr-2/delete"
    text = ask(console, "/previews", token=token).text
    assert text.index("0 of 2 previews healthy, 1 needs") < text.index("shop/pr-2 unhealthy") < text.index("shop/pr-1")
    assert "There are no previews" in ask(console, "/previews", token=login(console, "dev3", "pay")).text
    question = ask(console, path, token=token)
    assert "shop/cart-preview--pr-2 with all data" in question.text
    assert ask(console, path, fields(question), token=token).status == 303
    assert "shop/pr-2 ending" in ask(console, "/previews", token=token).text
