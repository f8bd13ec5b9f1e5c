"""A pair that serves is explained as one database, whichever member is lost."""

import asyncio
import json

import pytest
from clients.browser import ask, login
from stand_ins import database_console
from stand_ins.shop_console import NOW, V2, task

from services.console.explain import lost_data, reports
from services.console.explain.databases import asking
from services.console.explain.databases.report import Report, parse
from services.console.platform import marathon
from services.console.records import specs
from services.console.releases import standby
from services.console.settings import Endpoints
from utopia.client.screen import reports as screen
from utopia_lib.model.databases.server import Server

DB = Server(team="shop", name="db", engine="postgres", version="17", memory=256, standby=("cart",))


@pytest.fixture
def console(monkeypatch):
    """The twin is the primary, on agent-2."""

    async def asked(_settings, host, instances):
        role = "primary" if host == "agent-2" else "standby"
        report = json.dumps({"at": NOW, "cause": "", "code": "", "role": role, "lag": 0})
        return dict.fromkeys(instances, parse({"now": NOW, "report": report}))

    monkeypatch.setattr(asking, "_asked", asked)
    made = database_console.console(DB, backup=Endpoints(("https://127.0.0.1",)))
    documents = made.marathon.documents
    spec = standby.twin_of(specs.unrecorded(marathon.parse(documents["/v2/apps/shop/db"]["app"])))
    tasks = [task("", id=database_console.task_of("shop/db-twin"), host="agent-2")]
    twin = spec.definition() | {"version": V2, "tasks": tasks, "tasksHealthy": 1}
    documents["/v2/apps/shop/db-twin"] = {"app": twin}
    documents["/v2/apps"]["apps"].append(twin)
    return made


def check_members(console, text):
    rows = [row for row in asyncio.run(reports.applications(console)) if row["name"] != "cart"]
    assert [text in line for line in screen.apps(rows)[1:3]] == [True, True]
    assert f"{text} healthy" in screen.one_app("local", asyncio.run(reports.state(console, "shop/db")))[0]
    token = login(console)
    assert all(text in ask(console, path, token=token).text for path in ("/", "/apps/shop/db"))


def test_both_members_are_counted(console):
    check_members(console, "2 of 2 members")


@pytest.mark.parametrize("stage", ["failing", "unreachable", "forgotten", "folder"])
def test_a_lost_standby_is_the_only_problem(console, monkeypatch, stage):
    if stage == "folder":
        loss = lost_data.Loss(host="agent-1", is_down=True)
        monkeypatch.setattr(lost_data, "find", lambda _, app: asyncio.sleep(0, loss if app.id == "/shop/db" else None))
        console.marathon.documents["/v2/apps/shop/db"]["app"] |= {"tasks": [], "tasksHealthy": 0}
    else:
        console = database_console.with_dead_host(console, DB.id, stage)
    [problem] = asyncio.run(reports.explanation(console, "shop/db"))["problems"]
    assert problem["text"].startswith("The database shop/db serves on agent-2, but has no standby")
    assert problem["next"] == ["ask an operator about agent-1; the database needs no restore"]
    if stage != "failing":  # a list does not ask Mesos, and this host still reports
        check_members(console, "1 of 2 members")


def test_a_silent_primary_is_explained_with_its_standby(console, monkeypatch):
    async def asked(settings, host, instances, real=asking._asked):
        silent = dict.fromkeys(instances, Report(unknown="agent-2 does not answer"))
        return silent if host == "agent-2" else await real(settings, host, instances)

    monkeypatch.setattr(asking, "_asked", asked)
    shown = str(asyncio.run(reports.explanation(console, "shop/db"))["risks"])
    assert "standby takes over" in shown and "about agent-1 and agent-2" in shown
