"""The changes that pages offer. What they do on the platform is in tests/services/console/pages."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest
from clients.browser import ask, fields, login, proof
from stand_ins import stored_changes
from stand_ins.planning_console import Planning
from stand_ins.shop_console import console

from services.console.platform.context import Console
from services.console.records import journals, running
from services.console.records.documents import Job, Journal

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


@pytest.mark.parametrize(
    "path",
    [
        "/people/invite",
        "/previews/shop/pr-1/delete",
        *(f"/apps/shop/cart/{each}" for each in ("config/edit", "secrets/set", "jobs/run", "promote")),
    ],
)
def test_a_form_needs_the_right_and_its_session(shop: Console, path: str) -> None:
    other, form = login(shop, "dev3", "pay"), {"id": "manual-0123abcd", "command": "env"}
    refused = ask(shop, path, token=other)
    for page in (refused, ask(shop, path, form | proof(refused), token=other)):
        assert (page.status, "dev3 is not a" in page.text) == (403, True)
    assert "belongs to another login" in ask(shop, path, form, token=login(shop, operator=True)).text


@pytest.mark.parametrize("page", ["", "/config", "/config/edit", "/secrets/set", "/jobs", "/jobs/run", "/restart"])
def test_a_page_begins_with_what_serves_and_what_is_wrong(shop: Console, page: str) -> None:
    html = ask(shop, f"/apps/shop/cart{page}", token=login(shop)).html
    top = html[html.index("</h1>") : html.index('class="tabs"')]
    assert [text for text in ("1 of 2 healthy", "Release 2 serves", "See why") if text not in top] == []


async def with_canary(verdict: str) -> Console:
    made = Planning()
    await made.deploy()
    await made.deploy("", image="example/cart:2")
    job: Job = replace(
        made.job, id="canary", canary={"share": 10, "promote": "manual", "compare": 60, "url": "http://testers"}
    )
    numbers = {"old": {"requests": 1800, "failed": 0, "median_ms": 4.2}, "new": {"requests": 200, "failed": 1}}
    await stored_changes.lock(made.console.store, job)
    state = {"stage": "waiting", "verdict": verdict, **numbers}
    await journals.begin(made.console.store, job, Journal(id=job.id, step="canary", canary=state))
    return made.console


@pytest.mark.parametrize(("do", "field"), [("promote", "promoted_by"), ("stop", "stopped_by")])
def test_a_decision_is_about_the_canary_that_was_shown(do: str, field: str) -> None:
    made, path = asyncio.run(with_canary("too few requests")), f"/apps/shop/cart/{do}"
    token = login(made)
    assert path in ask(made, "/apps/shop/cart", token=token).html
    page = ask(made, path, token=token)
    assert "Requests 1,800 200 Failed 0 1 (0.5 %) Median time 4 ms unknown" in page.text
    assert ("has not passed" in page.text) == (do == "promote")
    assert ask(made, path, fields(page) | {"release": "1"}, token=token).status == 409
    assert ask(made, path, fields(page), token=token).status == 303
    assert getattr(asyncio.run(running.job_of(made.store, "shop/cart")), field) == "dev1"
    assert "/promote" not in ask(made, "/apps/shop/cart", token=token).html


def test_a_failed_canary_can_only_be_stopped() -> None:
    made = asyncio.run(with_canary("failed"))
    html = ask(made, "/apps/shop/cart", token=login(made)).html
    assert ("Stop the canary" in html, "/promote" in html) == (True, False)
