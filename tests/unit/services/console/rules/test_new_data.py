"""A folder that is added to `data` is created where the instance has its files, or the release is refused."""

import asyncio

import pytest
from labs import data_console, files_console
from real_servers import data_agent
from stand_ins.planning_console import file, lines

from services.console.errors import ConsoleError, Exit
from services.console.records.documents import ROLLED_BACK

keys, platform = data_console.keys, files_console.platform
listed = files_console.written
ELSEWHERE = {"place": {"only": {"host": "agent-2"}}}


@pytest.fixture
def written(listed):
    listed["5d3e"] = ["/store/accounts.json"]
    return listed


def run(platform, *hosts, **settings):
    platform.run(*("5d3e", "b2f0")[: len(hosts)], instances=len(hosts), **settings)
    for task, host in zip(platform.live["tasks"], hosts, strict=True):
        task["host"] = host


def refusal(platform, **settings):
    with pytest.raises(ConsoleError) as raised:
        asyncio.run(platform.deploy(**{"data": "/store"} | settings))
    error = raised.value.document()["error"]
    assert (error["status"], "`utopia scale 0`" in error["next"][-1]) == (Exit.INVALID, True)
    assert error["what"].startswith("/store cannot get the files that instance")
    return error


@pytest.mark.parametrize("answers", [True, False])
def test_the_folder_is_created_on_the_host_of_the_instance(platform, written, monkeypatch, answers):
    if not answers:
        monkeypatch.setattr(data_agent.data_server.written_files, "PATH", "/v1/other")
    run(platform, "agent-3")
    plan = asyncio.run(platform.deploy(data="/store"))
    assert platform.host == "agent-3"
    assert "note: instance 5d3e stops first, and /store gets its files there" in lines(plan)


def test_a_further_folder_gets_its_files_too(platform, written):
    run(platform, "agent-1", data="/first")
    plan = platform.planned("deploy", file=file(data=["/first", "/store"]))
    assert "note: instance 5d3e stops first, and /store gets its files there" in lines(plan)
    assert "deletes_files" not in plan


def test_of_several_instances_the_one_with_files_decides(platform, written):
    written["b2f0"] = written.pop("5d3e")
    run(platform, "agent-2", "agent-4")
    asyncio.run(platform.deploy(data="/store"))
    assert platform.host == "agent-4"


@pytest.mark.parametrize(("other", "files"), [("agent-2", ["/store/b.json"]), ("agent-1", [])])
def test_a_folder_takes_the_files_of_only_one_instance(platform, written, other, files):
    written["b2f0"] = files
    run(platform, "agent-1", other)
    assert refusal(platform)["next"][0].startswith("utopia scale 1")


@pytest.mark.parametrize(
    ("settings", "step"),
    [
        (ELSEWHERE, "without the change of `place`"),
        ({"place": {"only": {"zone": "b"}}}, "without the change of `place`"),
        ({"release": "migrate"}, "once without `release`"),
    ],
)
def test_what_prevents_the_copy_is_refused_only_on_evidence(platform, written, settings, step):
    run(platform, "agent-1")
    assert step in refusal(platform, **settings)["next"][0]
    written["5d3e"] = ["/store/cache/a", "/store/a.pid"]
    assert platform.planned("deploy", file=file(data="/store", **settings))["changed"]


def test_after_a_rollback_the_folder_returns_unless_the_instance_has_newer_files(platform, written):
    run(platform, "agent-1")
    asyncio.run(platform.deploy(ROLLED_BACK, data="/store"))
    assert refusal(platform)["cause"] == "/store gets the data that an earlier release left on agent-1"
    written["5d3e"] = []
    shown = lines(asyncio.run(platform.deploy(data="/store")))
    assert (platform.host, [each for each in shown if "gets its files" in each]) == ("agent-1", [])


def test_a_rollback_is_never_refused(platform, written):
    platform.run(data="/store")
    run(platform, "agent-2")
    assert platform.planned("rollback")["deletes_files"]
