"""The changes that pages offer. What they do on the platform is in tests/services/console/pages."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest
from browser import ask, login, proof
from shop_console import console

from services.console.platform.context import Console

PATHS = [f"/apps/shop/cart/{action}" for action in ("restart", "scale?instances=3", "rollback", "remove")]


@pytest.fixture
def shop() -> Console:
    return asyncio.run(console())


@pytest.mark.parametrize("path", PATHS)
def test_members_confirm_and_others_are_rejected(shop: Console, path: str) -> None:
    member, other = login(shop), login(shop, "dev3", "pay")
    page = ask(shop, path, token=member)
    assert (page.status, page.text.count("shop/cart on local?")) == (200, 1)
    assert page.html.index(">Cancel<") < page.html.index(
        "<button>", page.html.index('<form method="post" action="/apps')
    )
    assert 'href="/apps/shop/cart/restart"' in ask(shop, "/apps/shop/cart", token=member).html

    for form in (None, proof(ask(shop, "/", token=other))):
        rejected = ask(shop, path, form, token=other)
        assert (rejected.status, "dev3 is not a member of team shop" in rejected.text) == (403, True)
    assert "/restart" not in ask(shop, "/apps/shop/cart", token=other).html


def test_the_last_instance_in_production_needs_the_name(shop: Console) -> None:
    made = replace(shop, settings=replace(shop.settings, production=True))
    token = login(made)
    page = ask(made, "/apps/shop/cart/scale?instances=0", token=token)
    assert "Type shop/cart to confirm" in page.text
    assert "Type shop/cart to confirm" in ask(made, "/apps/shop/cart/remove", token=token).text
    assert "Type shop/cart" not in ask(made, "/apps/shop/cart/scale?instances=1", token=token).text
    for typed in ("", "shop/mail"):
        answer = ask(made, "/apps/shop/cart/scale", {**proof(page), "instances": "0", "typed": typed}, token=token)
        assert (answer.status, "The name was not shop/cart; nothing was changed" in answer.text) == (400, True)


@pytest.mark.parametrize("query", ["scale?instances=-1", "scale?instances=9999999", "rollback?release=x"])
def test_wrong_numbers(shop: Console, query: str) -> None:
    assert ask(shop, f"/apps/shop/cart/{query}", token=login(shop)).status == 400


def test_nothing_to_stop(shop: Console) -> None:
    page = ask(shop, "/apps/shop/cart/stop", token=login(shop))
    assert (page.status, "No deployment of shop/cart is in progress" in page.text) == (404, True)
