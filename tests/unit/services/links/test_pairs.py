"""Calls to a database with a standby."""

from __future__ import annotations

import asyncio

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from services.links import primaries, ways
from services.links.settings import Settings
from utopia_lib.messages.links import Feed, Instance, Pair, Target, Task, mac_of

DB, TWIN, FIRST_ADDRESS = "/shop/db", "/shop/db-twin", "169.254.64.1"
OWN, OTHER = (Instance(task, address, ((5432, 31000), (8008, 31001))) for task, address in ("a1", "b2"))
FEED = Feed(
    tasks={"cart": Task("/shop/cart", (DB,)), "b": Task(TWIN, (DB,))},
    targets={DB: Target(pair=Pair((OWN,), (OTHER,)))},
)
SETTINGS = Settings(
    name="agent",
    address="2",
    schedulers=(),
    closed=True,
    agents=(),
    edges=(),
    task_ports=(),
    service_ports=(),
    internal_port=844,
)


def reached(caller, primary):
    found = ways.derive(SETTINGS, FEED, [], primaries={DB: primary})
    return found.targets[found.names[mac_of(caller), FIRST_ADDRESS]]


@pytest.mark.parametrize(("primary", "ports"), [("a", {5432: [("1", 31000)]}), ("b", {5432: [("2", 31000)]}), ("", {})])
def test_an_application_reaches_only_the_primary_and_not_its_patroni(primary, ports):
    assert reached("cart", primary) == ports


def test_a_member_reaches_the_other_one_in_any_role():
    assert reached("b", "b") == {5432: [("1", 31000)], 8008: [("1", 31001)]}


def test_a_silent_primary_stays_until_the_other_member_leads(monkeypatch):
    found, answers = primaries.Primaries(), {}

    async def asked(task, _endpoint):
        return task, answers[task]

    def look(a, b):
        answers.update(a=a, b=b)
        asyncio.run(found.look({DB: {"a": ("1", 1), "b": ("2", 1)}}))
        return found.tasks.get(DB)

    monkeypatch.setattr(primaries, "_asked", asked)
    steps = [(True, False), (None, False), (None, False), (None, True), (False, False)]
    assert [look(*each) for each in steps] == ["a", "a", "a", "b", None]


@pytest.mark.parametrize(("size", "is_primary"), [(100, True), (1 << 17, False)])
def test_a_long_answer_of_a_member_is_not_read(monkeypatch, size, is_primary):
    async def answer(_request):
        return web.json_response({"state": "running", "role": "primary", "more": "x" * size})

    async def ask():
        async with RawTestServer(answer) as member:
            return await primaries._asked("a", (member.host, member.port))

    monkeypatch.setattr(primaries, "_SECONDS", 60)
    assert asyncio.run(ask()) == ("a", is_primary)
