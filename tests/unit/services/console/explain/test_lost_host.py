"""What is tied to a dead host gets the advice that brings it back, and no other."""

import asyncio
from dataclasses import replace

import pytest
from stand_ins import database_console
from stand_ins.planning_console import APP, Planning
from stand_ins.shop_console import NOW
from stand_ins.simulated_agent import SimulatedAgent
from stand_ins.small_console import serving, token_of

from services.console.data import backups
from services.console.explain import lost_data, reports, waiting
from services.console.explain.databases import asking
from services.console.platform import backup_service, marathon
from services.console.records import folders
from services.console.settings import Endpoints
from utopia_lib.messages import no_contact
from utopia_lib.model.databases.server import Server

DB = Server(team="shop", name="db", engine="postgres", version="17", memory=256)
BACKUP = Endpoints(("https://127.0.0.1",))
PATHS = ("apps/shop/db/why", "apps/shop/cart/why", "apps/shop/db", "apps/shop/cart", "databases")
RESTORE = "utopia database restore shop/db --at latest --to HOST"


def answers(console, *paths):
    async def read():
        headers = {"Authorization": f"Bearer {await token_of(console)}"}
        async with serving(console) as client:
            return [await (await client.get(f"/v1/{x}", headers=headers, raise_for_status=True)).text() for x in paths]

    return asyncio.run(read())


def archived(monkeypatch, **facts):
    archive = {"state": "archiving", "saved": NOW, "lag": 300, "problem": ""} | facts
    monkeypatch.setattr(backups, "archive", lambda *_: asyncio.sleep(0, archive))
    monkeypatch.setattr(backup_service, "is_unsaved", lambda *_: asyncio.sleep(0, not archive["saved"]))


@pytest.mark.parametrize("stage", ["failing", "unreachable", "forgotten"])
@pytest.mark.parametrize(
    ("backup", "saved"), [(BACKUP, NOW), (BACKUP, None), (None, None)], ids=["saved", "not", "off"]
)
def test_each_report_names_the_restore_or_that_there_is_none(monkeypatch, stage, backup, saved):
    archived(monkeypatch, saved=saved)
    console = database_console.with_dead_host(database_console.console(DB, backup=backup), DB.id, stage)
    for path, text in zip(PATHS, answers(console, *PATHS), strict=True):
        assert "ask an operator about agent-1" in text, path
        assert (RESTORE in text) == bool(saved), path
        assert saved or path == "databases" or "No backup" in text, path
        assert not any(each in text for each in ("utopia.yaml", "second instance", "more capacity")), path


@pytest.mark.parametrize(
    ("settings", "step"),
    [({"data": "/data"}, f"data restore -a {APP} --to HOST"), ({"place": {"only": {"host": "agent-1"}}}, "`place`")],
)
def test_other_applications_with_one_host(settings, step):
    planning = Planning()
    asyncio.run(planning.deploy(**settings))
    console = replace(planning.console, settings=replace(planning.console.settings, backup=BACKUP))
    console.shared.expire()
    console = database_console.with_dead_host(console, APP, "unreachable")
    (problem,) = asyncio.run(reports.explanation(console, APP))["problems"]
    assert step in problem["next"][1]


@pytest.mark.parametrize(("memories", "host"), [((100, 4096, 1024), "agent-3"), ((100, 100, 100), "HOST")])
def test_the_restore_names_a_host_with_room(monkeypatch, memories, host):
    archived(monkeypatch)
    console = database_console.with_dead_host(database_console.console(DB, backup=BACKUP), DB.id, "unreachable")
    agents = [SimulatedAgent(f"agent-{number}", mem=memory) for number, memory in enumerate(memories, 2)]
    console.mesos.documents["/master/slaves"] = {"slaves": [each.state_document() for each in agents]}
    for path, text in zip(PATHS, answers(console, *PATHS), strict=True):
        assert RESTORE.replace("HOST", host) in text, path
    assert "its host agent-1 does not answer" in answers(console, "apps")[0]


def test_a_replacement_is_no_second_instance():
    lost = {"id": "t", "host": "a", "state": "TASK_UNREACHABLE", "version": "1"}
    problem = waiting.explain(marathon.parse({"id": "/a/b", "version": "1", "instances": 1, "tasks": [lost]}), {}, [])
    assert problem.text.startswith("No host can run an instance")
    assert problem.next == ["ask an operator"]


def test_reports_answer_while_the_host_never_does(monkeypatch):
    for source in ((asking, "_asked"), (folders, "exchange")):
        monkeypatch.setattr(*source, lambda *_: asyncio.Event().wait())
    for limit in ((asking, "_WAIT"), (lost_data, "_SECONDS")):
        monkeypatch.setattr(*limit, 0.01)
    assert all("unknown" in text for text in answers(database_console.console(DB), *PATHS))


@pytest.mark.parametrize("late", [True, False])
def test_status_warns_of_a_lagging_archive(monkeypatch, late):
    archived(monkeypatch, late=late)
    assert ("archive lags" in answers(database_console.console(DB, backup=BACKUP), "apps/shop/db")[0]) == late


@pytest.mark.parametrize("silent", [["agent-1"], []])
def test_before_mesos_notices_the_agent_must_be_silent_too(monkeypatch, silent):
    monkeypatch.setattr("services.console.platform.mesos.silent", lambda *_: asyncio.sleep(0, silent))
    console = database_console.console(DB)
    check = {"alive": False, "lastFailureCause": f"no answer{no_contact.MARK}"}
    console.marathon.documents["/v2/apps/shop/db"]["app"]["tasks"][0]["healthCheckResults"] = [check]
    assert ("which has the data" in answers(console, "apps/shop/db/why")[0]) == bool(silent)
