"""All commands and pages show the same state of a database, whatever its container reports."""

from __future__ import annotations

import asyncio
import json
from dataclasses import replace
from types import SimpleNamespace

import pytest
from clients.browser import ask, login
from stand_ins import database_console
from stand_ins.shop_console import NOW, SICK
from stand_ins.small_console import Tree

from services.console.data import backups
from services.console.explain import lost_data, reports
from services.console.explain.databases import asking, documents, health
from services.console.explain.databases.report import parse
from services.console.settings import Agents, Endpoints
from services.database.health.probe import Cause
from utopia.client.screen import reports as screen
from utopia_lib.model.databases.server import Server

DB = Server(team="shop", name="db", engine="postgres", version="17", memory=256)
SLOW = [{"query": "SELECT * FROM orders WHERE a <b> ?", "seconds": 4.2, "at": NOW - 70}]
WELL = {"at": NOW, "cause": "", "code": "", "bytes": 3 << 30, "connections": 7, "most_connections": 97, "slow": SLOW}


def said(**changes):
    return {"report": json.dumps(WELL | changes)}


@pytest.fixture
def shop(monkeypatch):
    def with_answer(answer, **more):
        async def asked(_settings, _host, instances):
            return dict.fromkeys(instances, parse({"now": NOW, "free": 5 << 30} | answer))

        monkeypatch.setattr(asking, "_asked", asked)
        return database_console.console(DB, **more)

    return with_answer


def why(console, name="shop/db"):
    return asyncio.run(reports.explanation(console, name))


def check_everywhere(console, state, cause):
    one, user = (asyncio.run(reports.state(console, name)) for name in ("shop/db", "shop/cart"))
    row, [listed] = asyncio.run(reports.applications(console))[1], asyncio.run(documents.listed(console, None))
    for each in (one["database"], row["database"], listed["health"], user["databases"][0]):
        assert (each["state"], each["cause"]) == (state, cause)
    well, text, token = state == "healthy", one["database"]["text"], login(console)
    assert (listed["state"], one["healthy"], row["healthy"]) == (state, well, well)
    for problem in (one["problem"], row["problem"], why(console)["problems"], why(console, "shop/cart")["problems"]):
        assert bool(problem) == bool(cause)
    for shown in (
        screen.one_app("local", one)[0],
        why(console)["title"],
        ask(console, "/apps/shop/db", token=token).text,
    ):
        assert ("1 of 1 healthy" in shown, text in shown) == (well, True)
    assert ("1 of 1" in screen.apps([row])[1], "are healthy" in ask(console, "/", token=token).text) == (well, well)
    assert text in ask(console, "/apps/shop/cart", token=token).text.partition("Databases shop/db PostgreSQL 17")[2]


@pytest.mark.parametrize("cause", Cause)
def test_each_cause_of_the_image(shop, cause):
    check_everywhere(console := shop(said(cause=cause)), "unhealthy" if cause else "healthy", cause)
    assert why(console)["problems"] == why(console, "shop/cart")["problems"]
    assert not any(word in str(why(console)) for word in ("utopia exec", "utopia why", "rollback", "orders"))


@pytest.mark.parametrize(
    "answer",
    [
        said(at=NOW - 31),
        said(at=NOW + 3600),
        said(at=NOW - 31, cause="hangs"),
        said(code="\x1b[2J"),
        said(bytes="many"),
        said(slow=[7]),
        {"report": "[]"},
        {"report": "{"},
        {"error": "Docker does not answer"},
    ],
)
def test_an_old_or_invalid_answer_is_unknown(shop, answer, monkeypatch):
    monkeypatch.setattr(asking, "time", SimpleNamespace(monotonic=lambda: 0.0))  # all texts must name the same age
    check_everywhere(shop(answer), "unknown", "")


def test_no_access_to_the_host_is_unknown(tmp_path):
    console = database_console.console(DB, agents=Agents(str(tmp_path / "missing"), ""))
    check_everywhere(console, "unknown", "")


def test_a_slow_host_does_not_delay_pages_while_its_last_answer_is_recent(shop, monkeypatch):
    console = shop(said())

    async def twice():
        await health.named(console, ["shop/db"])
        console.shared.expire()
        monkeypatch.setattr(asking, "_asked", lambda *_: asyncio.Event().wait())
        return (await health.named(console, ["shop/db"]))["shop/db"]

    monkeypatch.setattr(asking, "KEPT_SECONDS", 0)
    found = asyncio.run(twice())
    assert (found.state, found.report.age > 0.9) == ("healthy", True)


def test_the_image_of_0_4_0_passes_unless_its_disk_is_full(shop):
    check_everywhere(console := shop({"report": ""}), "healthy", "")
    assert why(console)["risks"][0]["next"] == ["utopia database upgrade shop/db --to 17"]
    check_everywhere(shop({"report": "", "free": 4096}), "unhealthy", "disk-full")


def test_lost_data(shop, monkeypatch):
    async def find(_console, app):
        return lost_data.Loss("agent-1") if app.id == "/shop/db" else None

    monkeypatch.setattr(lost_data, "find", find)
    check_everywhere(console := shop(said()), "unhealthy", "lost")
    assert "restore" not in str(why(console, "shop/cart")["problems"]), "the environment has no backups"
    console = shop(said(), backup=Endpoints(("https://127.0.0.1",)))
    assert "utopia database restore shop/db" in str(why(console, "shop/cart")["problems"])


@pytest.mark.parametrize(("ago", "is_problem"), [(10, True), (301, False)])
def test_a_kill_is_a_problem_for_five_minutes(shop, ago, is_problem):
    console = shop(said(killed_at=NOW - ago))
    assert bool(asyncio.run(reports.state(console, "shop/db"))["problem"]) == is_problem
    assert ("memory: 512" in str(why(console, "shop/cart"))) == is_problem


@pytest.mark.parametrize(("before", "is_advised"), [({"memory": 300}, True), ({"version": "15"}, False)])
def test_no_advised_rollback_switches_data(shop, monkeypatch, before, is_advised):
    monkeypatch.setattr("services.console.rules.way_back.obstacles_from", lambda *_, **__: asyncio.sleep(0, {}))
    console = shop(said(), before=replace(DB, **before))
    console.marathon.documents["/v2/apps/shop/db"]["app"]["tasks"][0]["healthCheckResults"] = SICK
    assert ("utopia rollback" in str(why(console))) == is_advised


def test_the_page_keeps_queries_and_backups_to_the_team(shop, monkeypatch):
    periods = [{"from": NOW - 86400, "until": NOW - 40}]
    archive = {"state": "archiving", "periods": periods, "gaps": [], "saved": NOW - 40, "lag": 40, "problem": ""}
    listed = [{"name": "newest", "at": NOW - 900, "bytes": 2 << 30}, {"name": "older", "at": 0, "problem": "it failed"}]
    listed[0]["doubt"] = "damage"
    monkeypatch.setattr(backups, "archive", lambda *_: asyncio.sleep(0, archive))
    monkeypatch.setattr(backups, "listed", lambda *_: asyncio.sleep(0, listed))
    console = shop(said(), backup=Endpoints(("https://127.0.0.1",)), exec=True)
    own, other = (ask(console, "/apps/shop/db", token=login(console, team, team)) for team in ("shop", "ops"))
    facts = "size 3.0 GiB free space 5.0 GiB on agent-1 connections 7 of 97 used by shop/cart as DATABASE_URL"
    for text in (facts, "postgresql://app:PASSWORD@db:5432/app", "utopia database connect shop/db"):
        assert (text in own.text, text in other.text) == (True, True)
    for text in (
        "a &lt;b&gt; ?",
        "40 seconds of writes",
        "recoverable",
        "2.0 GiB, uncertain: damage",
        "no data: it failed",
    ):
        assert (text in own.html, text in other.html) == (True, False)
    archive["doubt"] = "damage"
    console = shop(said(), backup=Endpoints(("https://127.0.0.1",)))
    assert "<dt>uncertain</dt>" in ask(console, "/apps/shop/db", token=login(console, "later", "shop")).html


@pytest.mark.parametrize("evict", [False, True])
def test_a_full_redis_names_the_ways_out(shop, evict):
    shop(said(cause="memory-full"))
    console = database_console.console(replace(DB, engine="redis", version="7", evict=evict))
    steps = "\n".join(why(console, "shop/cart")["problems"][0]["next"])
    assert "set `memory: 512` for db" in steps
    assert ("set `evict: true`" in steps) != evict


BLOCKER = {"waiting": 3, "session": 41, "seconds": 70, "query": "LOCK orders", "is_idle": False, "is_ours": False}


def test_a_statement_that_blocks_others_is_named_only_to_the_team(shop):
    check_everywhere(console := shop(said(blocker=BLOCKER)), "unhealthy", "blocked")
    for name in ("db", "cart"):
        own, other = (
            ask(console, f"/v1/apps/shop/{name}/why", headers={"Authorization": f"Bearer {token}"}).html
            for token in (login(console), login(console, "dev3", "pay"))
        )
        assert ("LOCK orders" in own, "orders" in other) == (True, False)
        assert all("session 41" in each and "pg_terminate_backend(41)" in each for each in (own, other))


@pytest.mark.parametrize("changes", [{"session": 0}, {"is_ours": True}])
def test_no_command_names_a_session_that_it_cannot_end(shop, changes):
    (problem,) = why(shop(said(blocker=BLOCKER | changes)))["problems"]
    assert ("terminate" in str(problem), "utopia restart -a shop/db" in problem["next"][-1]) == (False, True)


def test_used_up_connections_show_their_blocker(shop):
    (problem,) = why(shop(said(cause="connections", blocker=BLOCKER)))["problems"]
    assert "session 41" in str(problem["facts"])


def test_the_list_reads_no_release_of_an_ordinary_application(shop):
    console = shop(said(), tree=(tree := Tree()))
    tree.asked.clear()
    assert [each["app"] for each in asyncio.run(documents.listed(console, None))] == ["shop/db"]
    assert [path for path in tree.asked if "cart" in path] == []
