"""A deployment finds the data that ZooKeeper has forgotten. The agents' servers are real."""

import asyncio
import shutil
from unittest.mock import AsyncMock

import pytest
from real_servers import two_data_hosts
from stand_ins.planning_console import APP, Planning

from services.agent.data import loss, memory
from services.agent.data.folders import Folder
from services.console.data import removal, restore_plan
from services.console.errors import ConsoleError
from services.console.explain import lost_data
from services.console.platform import data_search, recovery
from services.console.releases.request import Request
from services.console.rules import data_host

run = asyncio.run
ONE, TWO = "agent-1", "agent-2"


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    with two_data_hosts.running(tmp_path_factory.mktemp("hosts"), ONE, TWO) as found:
        yield found


@pytest.fixture
def hosts(served, monkeypatch):
    for limit in ((data_search, "SECONDS"), (data_host, "_SECONDS"), (lost_data, "_SECONDS")):
        monkeypatch.setattr(*limit, 120.0)
    for agent in served[0].values():
        for folder in agent.root.parent.glob(f"{agent.root.name}*"):
            shutil.rmtree(folder)
    return served[0]


@pytest.fixture
def platform(served, hosts):
    return Planning(**served[1])


def deploy(platform, host=None):
    return run(platform.deploy(data="/data", place=host and {"only": {"host": host}}))


def refused(text, work, *arguments):
    with pytest.raises(ConsoleError) as caught:
        work(*arguments)
    assert text in f"{caught.value.what} {caught.value.cause}"
    return "\n".join(caught.value.next_steps)


def move(hosts):
    for agent in hosts.values():
        agent.store(APP)
    loss.leave(Folder(hosts[ONE].root, APP), TWO)


def test_a_new_application_need_not_wait_for_its_record(platform, hosts):
    assert deploy(platform)["warnings"] == []
    assert memory.read(Folder(hosts[platform.host].root, APP)).complete


@pytest.mark.parametrize("host", [ONE, TWO])
def test_a_deployment_returns_to_the_folder(platform, hosts, host):
    hosts[host].store(APP)
    deploy(platform)
    assert platform.host == host


@pytest.mark.parametrize("host", [ONE, TWO])
def test_a_deployment_returns_to_a_disk_that_is_not_mounted(platform, hosts, host):
    hosts[host].start_anew(APP)
    shutil.rmtree(hosts[host].root)
    deploy(platform)
    assert platform.host == host
    assert loss.report(Folder(hosts[host].root, APP))["down"]


def test_a_stale_copy_does_not_count(platform, hosts):
    move(hosts)
    refused(f"has data on {TWO}", deploy, platform, ONE)
    deploy(platform)
    assert platform.host == TWO


def test_only_the_team_chooses_between_two_folders(platform, hosts):
    for agent in hosts.values():
        agent.store(APP)
    assert f"place: {{only: {{host: {TWO}}}}}" in refused(f"has data on {ONE}, {TWO}", deploy, platform)
    deploy(platform, TWO)
    assert platform.host == TWO


def test_an_old_copy_does_not_replace_deleted_data(platform, hosts):
    deploy(platform, TWO)
    for agent in hosts.values():
        agent.store(APP)
    run(platform.do("remove"))
    run(removal.remove(platform.console, APP, TWO))
    assert f"utopia data remove -a {APP} --host {ONE}" in refused(f"has data on {ONE}", deploy, platform)


def test_a_mark_without_any_data_stops_no_new_application(platform, hosts):
    loss.leave(folder := Folder(hosts[ONE].root, APP), TWO)
    deploy(platform, ONE)
    assert not loss.is_marked(folder)


@pytest.mark.parametrize("do", ["deploy", "restart"])
def test_a_forgotten_move_is_refused_with_a_way_that_works(platform, hosts, do):
    deploy(platform, ONE)
    move(hosts)
    work = (lambda: deploy(platform)) if do == "deploy" else (lambda: run(platform.do(do)))
    assert f"utopia data restore left-behind --to {TWO} -a {APP}" in refused(f"has moved to {TWO}", work)
    plan = run(restore_plan.make(platform.console, APP, Request(do="restore", backup="left-behind", to=TWO)))
    assert plan.move["to"] == TWO


def test_a_removed_application_finds_the_folder_of_a_forgotten_move(platform, hosts):
    deploy(platform, ONE)
    run(platform.do("remove"))
    move(hosts)
    assert f"utopia data remove -a {APP} --host {ONE}" in refused(f"moved from {ONE} to {TWO}", deploy, platform)
    run(removal.remove(platform.console, APP, ONE))
    assert f"host: {TWO}" in refused(f"has data on {TWO}", deploy, platform)
    deploy(platform, TWO)
    assert platform.host == TWO


def test_a_removed_application_does_not_return_to_a_lost_folder(platform, hosts):
    deploy(platform, ONE)
    hosts[ONE].start_anew(APP)
    run(platform.do("remove"))
    shutil.rmtree(hosts[ONE].root / APP)
    assert f"utopia data remove -a {APP} --host {ONE}" in refused(f"on {ONE} was lost", deploy, platform)
    run(removal.remove(platform.console, APP, ONE))
    assert deploy(platform)["warnings"] == []


@pytest.mark.parametrize("is_restored", [False, True])
def test_a_silent_host_causes_a_warning_only_after_a_restore(platform, monkeypatch, is_restored):
    monkeypatch.setattr(data_search, "SECONDS", 1e-6)
    monkeypatch.setattr(recovery, "restored", AsyncMock(return_value=is_restored))
    assert (f"no answer from {ONE}, {TWO}" in str(deploy(platform)["warnings"])) == is_restored
