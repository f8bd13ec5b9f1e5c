"""No `place` and no rollback takes an application away from its data. The agents' servers are real."""

import asyncio
import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from harness.free_ports import free_port
from real_servers import two_data_hosts
from stand_ins.planning_console import APP, Planning

from services.console.data import removal, restore_plan
from services.console.errors import ConsoleError, Exit
from services.console.platform import marathon
from services.console.records import data_hosts, folders, running
from services.console.records.documents import ROLLED_BACK
from services.console.releases.request import Request
from services.console.rules import data_host

run = asyncio.run
OLD, NEW = "agent-1", "agent-2"


def on(host):
    return {"data": "/data", "place": {"only": {"host": host}}}


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    with two_data_hosts.running(tmp_path_factory.mktemp("hosts"), OLD, NEW) as found:
        yield found


@pytest.fixture
def hosts(served, monkeypatch):
    monkeypatch.setattr(data_host, "_SECONDS", 120.0)
    for agent in served[0].values():
        reinstall(agent)
    return served[0]


@pytest.fixture
def platform(served, hosts, tmp_path):
    agents = served[1]["agents"]
    return Planning(**served[1] | {"agents": replace(agents, file=str(shutil.copy(agents.file, tmp_path)))})


def reinstall(agent):
    for folder in agent.root.parent.glob(f"{agent.root.name}*"):
        shutil.rmtree(folder)


def set_url(platform, url):
    file = Path(platform.console.settings.agents.file)
    file.write_text(json.dumps({NEW: json.loads(file.read_text())[NEW]} | ({OLD: url} if url else {})))


def record(platform):
    run(folders.exchange(platform.console, marathon.parse({**platform.live, "id": f"/{APP}"}), seconds=120))


def refused(platform):
    before = platform.live
    with pytest.raises(ConsoleError, match=f"`place` names {NEW}, but the data of {APP} is on {OLD}") as caught:
        run(platform.deploy(**on(NEW)))
    assert (caught.value.status, platform.live) == (Exit.INVALID, before)
    assert run(running.job_of(platform.console.store, APP)) is None
    return "\n".join(caught.value.next_steps)


STATES = {
    "running": lambda platform, agent: None,
    "stopped": lambda platform, agent: run(platform.do("scale", instances=0)),
    "removed": lambda platform, agent: run(platform.do("remove")),
    "without data": lambda platform, agent: run(platform.deploy()),
    "lost folder": lambda platform, agent: (record(platform), shutil.rmtree(agent.root / APP)),
    "reinstalled host": lambda platform, agent: (record(platform), reinstall(agent)),
    "dead host": lambda platform, agent: set_url(platform, f"https://127.0.0.1:{free_port()}"),
    "removed host": lambda platform, agent: set_url(platform, ""),
}


@pytest.mark.parametrize("first", [{"data": "/data"}, on(OLD)])
@pytest.mark.parametrize("state", STATES)
def test_another_host_is_refused(platform, hosts, first, state):
    run(platform.deploy(**first))
    hosts[OLD].store(APP)
    STATES[state](platform, hosts[OLD])
    steps = refused(platform)
    assert f"utopia data move {APP} --to {NEW}" in steps
    assert ("does not answer" in steps) == (state in ("dead host", "removed host"))


@pytest.mark.parametrize("state", ["running", "lost folder", "removed host"])
def test_the_printed_way_gives_up_the_data(platform, hosts, state):
    run(platform.deploy(**on(OLD)))
    hosts[OLD].store(APP)
    STATES[state](platform, hosts[OLD])
    assert f"utopia remove -a {APP}, then utopia data remove -a {APP} --host {OLD}" in refused(platform)
    run(platform.do("remove"))
    run(removal.remove(platform.console, APP, OLD))
    assert (run(platform.deploy(**on(NEW)))["warnings"], platform.host) == ([], NEW)


def test_the_printed_way_switches_to_a_folder_on_the_new_host(platform, hosts):
    run(platform.deploy(**on(OLD)))
    for agent in hosts.values():
        agent.store(APP)
    assert f"utopia data restore left-behind -a {APP} --to {NEW}" in refused(platform)
    plan = run(restore_plan.make(platform.console, APP, Request(do="restore", backup="left-behind", to=NEW)))
    assert plan.move["to"] == NEW


@pytest.mark.parametrize("has_folder", [False, True])
@pytest.mark.parametrize("result", ["live", ROLLED_BACK])
def test_a_host_without_files_can_be_left(platform, hosts, has_folder, result):
    run(platform.deploy(result, **on(OLD)))
    if has_folder:
        (hosts[OLD].root / APP).mkdir(parents=True)
    assert (run(platform.deploy(**on(NEW)))["warnings"], platform.host) == ([], NEW)


@pytest.mark.parametrize("only", [None, "image"])
@pytest.mark.parametrize("place", [None, {"only": {"host": OLD}}, {"only": {"zone": "a"}}])
def test_a_rollback_stays_with_the_data_and_needs_no_host(platform, hosts, place, only):
    platform.answers["/master/slaves"]["slaves"][1]["attributes"] = {"zone": "b"}
    run(platform.deploy(data="/data", place=place))
    run(platform.deploy(**on(NEW), image="example/cart:2"))
    hosts[NEW].store(APP)
    Path(platform.console.settings.agents.file).unlink()
    assert run(platform.obstacles()) == {}
    run(platform.do("rollback", **({"only": only} if only else {})))
    assert (platform.host, platform.live["container"]["docker"]["image"]) == (NEW, "example/cart:1")
    run(platform.do("restart"))
    run(platform.do("scale", instances=0))
    assert platform.host == run(data_hosts.read(platform.console.store, APP)) == NEW
