"""A set is checked as a whole, accepted once, bounded, and not continued after a restore."""

import asyncio
import time
from dataclasses import replace
from unittest import mock

import pytest
from stand_ins.planning_console import Planning, file
from stand_ins.small_console import serving, token_of

from services.console.errors import ConsoleError
from services.console.platform import recovery
from services.console.records import running, sets
from services.console.releases import plan
from services.console.releases.request import Request
from services.console.rules import published
from services.console.sets import admission, conduct
from services.console.sets.wanted import Entry, Wanted
from services.console.settings import Registry

NAME = "0" * 16


@pytest.fixture
def console():
    platform = Planning(registry=Registry(push="r.example.com", pull="r.example.com"))
    del platform.answers["/master/slaves"]["slaves"][1:]  # one host with 65536 MiB
    return platform.console


def accept(console, *files, name=NAME, by="ana", images=("shop/store",)):
    members = [
        Entry(
            app=f"shop/{own}",
            request=Request(do="deploy", file=file(name=own, instances=1, owner="o", health="/", **settings)),
        )
        for own, settings in zip(("a", "b", "store"), files, strict=False)
    ]
    wanted = Wanted(members=tuple(members), images=dict.fromkeys(images, "redis:7"))
    return asyncio.run(admission.accept(console, name, wanted, by))


def store(memory=None, engine="redis", **more):
    return {"databases": {"URL": {"engine": engine, "name": "store", **({"memory": memory} if memory else {}), **more}}}


def refusal(console, *files, **more):
    before = asyncio.run(sets.unfinished(console.store))
    with pytest.raises(ConsoleError, match="nothing was changed") as raised:
        accept(console, *files, **more)
    assert asyncio.run(sets.unfinished(console.store)) == before
    return str(raised.value.document())


@pytest.mark.parametrize(("size", "expected"), [(40000, "does not fit"), (2000, "team-quota")])
def test_releases_that_pass_alone_are_refused_together(console, monkeypatch, size, expected):
    async def read(*given, real=published.read, **more):
        return replace(
            await real(*given, **more), revision=1, text="team-quota: {level: error, default: {memory: 3000}}"
        )

    if expected == "team-quota":
        monkeypatch.setattr(published, "read", read)
    large, two = {"memory": size}, {name: {"engine": "redis", "name": name.lower(), "memory": size} for name in "XY"}
    for files in (
        [large, large],
        [large | store(size)],
        [{"databases": two}],
        [large, store(size)],
        [store(size), large],
        [store(), large | store(size)],
    ):
        assert expected in refusal(console, *files), files
    shared = accept(console, store(size), store(size))
    assert [each.app for each in shared.members] == ["shop/store", "shop/a", "shop/store", "shop/b"]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ([store(), store(engine="postgres")], "differ in the engine of shop/store"),
        ([store(), store(evict=True)], "need different images of shop/store"),
        ([store(evict=False), store(evict=True)], "differ in the eviction of shop/store"),
        ([store(), {}, {}], "shop/store is a member, and a database of shop/a"),
        ([{"routes": ["a.example.org"]}] * 2, "both have the route"),
        ([{"uses": ["b"]}, {}], "shop/b does not exist"),
        ([{"databases": {"URL": "redis"}}], "shop/a-redis has no image"),
    ],
)
def test_what_would_stop_it_half_way(console, files, expected):
    assert expected in refusal(console, *files)


def test_only_the_same_request_is_a_repetition(console, monkeypatch):
    assert accept(console, {}) == accept(console, {})
    assert "another set has the id" in refusal(console, {"memory": 64})
    assert "another set has the id" in refusal(console, {}, by="ben")
    assert f"--stop-set {NAME}" in refusal(console, {}, name="1" * 16)
    monkeypatch.setattr(admission, "MOST_OPEN", 1)
    assert "sets in progress" in refusal(console, {}, name="1" * 16)


def test_a_restored_set_starts_nothing(console, monkeypatch):
    accept(console, store(), {})
    monkeypatch.setattr(recovery, "restored", mock.AsyncMock(return_value=mock.Mock(at=time.time(), backup="b-1")))
    asyncio.run(conduct._conduct(console, NAME))
    found = asyncio.run(sets.read(console.store, NAME))
    assert (found.end["status"], {each.result for each in found.members}) == (22, {"unknown"})
    assert asyncio.run(running.apps(console.store)) == asyncio.run(console.store.names("sets/requests")) == []


def test_a_leader_of_0_5_0_finds_no_request_for_a_restore(console):
    member = sets.Member(app="shop/a", do="restore", id="m")
    found = sets.Set(id=NAME, by="ana", at=1, members=[member])

    async def story():
        await sets.create(console.store, found, {"m": {"of": "db"}})
        await sets.sweep(console.store)
        assert await console.store.get(f"sets/requests/1:{NAME}:m") is None
        assert await sets.request(console.store, found, member) == {"of": "db"}

    asyncio.run(story())


def test_a_refusal_at_its_turn_speaks_only_of_the_member(console, monkeypatch):
    accept(console, {})
    monkeypatch.setattr(plan, "make", mock.AsyncMock(side_effect=plan.stale("shop/a")))
    asyncio.run(conduct._conduct(console, NAME))
    error = asyncio.run(sets.read(console.store, NAME)).end["error"]
    assert error["what"] == "shop/a was changed since this plan was made; shop/a was not changed"


def test_records_are_bounded(console, monkeypatch):
    monkeypatch.setattr(sets, "KEPT", 2)
    monkeypatch.setattr(sets, "ORPHAN_SECONDS", 0)
    found = accept(console, {})

    async def story():
        await console.store.create("sets/requests/1:interrupted:a", {})
        await sets.sweep(console.store)
        assert [name.split(":")[1] for name in await console.store.names("sets/requests")] == [NAME]
        for name in "edcba":
            await sets.close(console.store, replace(found, id=name))
        assert await console.store.names("sets/ended") == ["a", "b"]

    asyncio.run(story())


@pytest.mark.parametrize(
    ("members", "errors"),
    [
        ([], 1),
        ("a", 1),
        ([1] * 600_000, 1000),
        ([dict.fromkeys(map(str, range(5000)), 1)], 1002),
        ([1, {"app": "shop/a"}], 2),
        ([{"app": "shop/a", "request": {"do": "remove"}}] * 2, 1),
        ([{"app": "shop/a", "request": {"do": "remove"}}] * 501, 1),
        ([{"app": "shop/../pay/a", "ticket": "x", "request": {"do": "restore"}}], 3),
        ([{"app": "shop/a", "request": {"do": "remove", "preview": "pr-1"}}], 1),
        ([{"app": "shop/a", "request": {"do": "restore", "of": "pay/db"}}], 1),
        ([{"app": f"shop/{name}", "request": {"do": "restore", "of": "db"}} for name in "ab"], 2),
    ],
)
def test_an_invalid_request_gets_all_its_errors(console, members, errors):
    async def story():
        async with serving(console) as client:
            headers = {"Authorization": f"Bearer {await token_of(console)}"}
            answer = await client.put(f"/v1/sets/{NAME}", json={"members": members}, headers=headers)
            assert (answer.status, len((await answer.json())["error"]["lines"])) == (400, errors)

    asyncio.run(story())
