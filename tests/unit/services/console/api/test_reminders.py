"""Tokens warn before their end, and operators get them with the data that was set aside."""

import asyncio
import base64

import pytest
from aiohttp.test_utils import TestClient, TestServer
from labs import data_console
from stand_ins.small_console import Tree, serving, small_console, token_of

from services.console.api import reminders
from services.console.server import application
from utopia_lib.service.accounts.accounts import Accounts
from utopia_lib.service.accounts.robots import DAY, Owner, Robots

keys, platform = data_console.keys, data_console.platform


def ask(console, authorization, path=reminders.PATH, password="right"):
    async def answer():
        async with TestClient(TestServer(application(console, password))) as client:
            response = await client.get(path, headers={"Authorization": authorization})
            return response.status, await response.json()

    return asyncio.run(answer())


def basic(login):
    return f"Basic {base64.b64encode(login.encode()).decode()}"


def warning(console, token):
    async def answer():
        async with serving(console) as client:
            response = await client.get("/v1/me", headers={"Authorization": f"Bearer {token}"})
            assert response.status == 200
            return response.headers.get("Utopia-Warning", "")

    return asyncio.run(answer())


@pytest.mark.parametrize(("days", "warns"), [(365, False), (31, False), (29, True), (1, True)])
def test_a_ci_token_warns_in_its_last_30_days(days, warns):
    console = small_console()
    text = warning(console, asyncio.run(Robots(console.store).create(Owner("shop", "ci"), days=days, by="dev1")))
    assert text.startswith("the CI token ci expires on ") is warns
    assert text.endswith("utopia admin tokens add NEW_NAME --team shop") is warns


def test_the_advised_token_has_the_same_limits():
    console, limits = small_console(), {"actions": ("preview", "exec"), "scope": "previews"}
    token = asyncio.run(Robots(console.store).create(Owner("shop", "ci"), days=1, by="dev1", **limits))
    assert warning(console, token).endswith("--team shop --only-previews --also exec")


@pytest.mark.parametrize(
    ("days", "company", "warns"),
    [(8, False, False), (6, False, True), (6, True, True), (0.49, True, False), (0.1, True, True)],
)
def test_a_login_warns_in_its_last_week_unless_it_is_short_by_design(days, company, warns):
    console = small_console()
    asyncio.run(token_of(console))
    login = asyncio.run(Accounts(console.store).new_token("dev1", seconds=days * DAY))
    assert bool(warning(console, login.token)) is (days < 7)
    if company:
        person = asyncio.run(Accounts(console.store).of_token(login.token))
        settings = type("Login", (), {"hours": 12})
        assert bool(reminders._warning(small_console(login=settings), person)) is warns


def test_only_operators_get_the_reminders_and_the_password_opens_nothing_else():
    console = small_console()
    developer, operator = (asyncio.run(token_of(console, name, operator=name == "ops")) for name in ("dev1", "ops"))
    assert ask(console, f"Bearer {operator}")[0] == ask(console, basic("operator:right"))[0] == 200
    assert ask(console, f"Bearer {developer}")[0] == 403
    assert ask(console, basic("operator:wrong"))[0] == ask(console, basic("operator:"), password="")[0] == 401
    assert ask(console, basic("operator:right"), "/v1/tokens")[0] == 401


def test_wrong_passwords_count_with_those_of_logins():
    async def statuses():
        async with TestClient(TestServer(application(small_console(), "right"))) as client:

            async def get(authorization, times):
                headers = {"Authorization": authorization}
                return {(await client.get(reminders.PATH, headers=headers)).status for _ in range(times)}

            async def log_in(password):
                return (await client.post("/v1/login", json={"name": "operator", "password": password})).status

            assert (await get("Bearer ended", 11), await get(basic("operator:wrong"), 9)) == ({401}, {401})
            assert await get(basic("operator:right"), 101) == {200}
            assert await log_in("wrong") == 401
            assert (await get(basic("operator:right"), 1), await log_in("right")) == ({429}, 429)

    asyncio.run(statuses())


def test_tokens_near_their_end_and_unused_folders_are_listed(platform, monkeypatch):
    monkeypatch.setattr(reminders, "_WAIT_SECONDS", 60)
    for name, days in {"new": 365, "soon": 10, "over": -10, "forgotten": -40}.items():
        asyncio.run(Robots(platform.console.store).create(Owner("shop", name), days=days, by="dev1"))
    platform.one.store("shop/db", 100_000)
    platform.two.store("shop/db")
    platform.two.store("shop/db@before-20260101-000000", 200_000)
    platform.define("two")
    found = ask(platform.console, basic("operator:right"))[1]
    assert {each["name"] for each in found["tokens"]} == {"soon", "over"}
    folders = [(each["host"], each.get("name"), each["bytes"] // 100_000) for each in found["set_aside"]["folders"]]
    assert (folders, found["problem"]) == ([("one", None, 1), ("two", "before-20260101-000000", 2)], "")


def test_slow_hosts_do_not_delay_the_answer(platform, monkeypatch):
    monkeypatch.setattr(reminders, "_WAIT_SECONDS", 0.01)
    monkeypatch.setattr(reminders.listing, "folders", lambda *_: asyncio.Event().wait())
    found = ask(platform.console, basic("operator:right"))[1]
    assert found == {"tokens": [], "orphans": [], "set_aside": None, "problem": "the hosts are still measuring"}


@pytest.mark.parametrize("path", [reminders.PATH, "/v1/tokens"])
def test_a_list_reads_each_token_once(path):
    console = small_console(tree := Tree())
    asyncio.run(Robots(console.store).create(Owner("shop", "ci"), days=365, by="dev1"))
    token = asyncio.run(token_of(console, operator=True))
    tree.asked.clear()
    assert ask(console, f"Bearer {token}", path)[0] == 200
    assert tree.asked[f"/utopia/{Owner('shop', 'ci').path}"] == 1
