"""An application finds its data again, and never leaves it silently."""

import asyncio

import pytest
from stand_ins.planning_console import APP, Planning, lines

from services.console.errors import ConsoleError
from services.console.records import data_hosts, history
from services.console.records.documents import ROLLED_BACK

run = asyncio.run


def on(host):
    return {"data": "/data", "place": {"only": {"host": host}}}


def warning(plan):
    [found] = plan["warnings"]
    assert f"warning: {found['what']}" in lines(plan)
    return found["what"]


def test_it_returns_to_its_data_after_a_removal_until_the_data_is_removed():
    platform = Planning()
    run(platform.deploy(ROLLED_BACK, **on("agent-3")))
    assert run(data_hosts.read(platform.console.store, APP)) == "agent-3"  # it may have written
    run(platform.deploy(data="/data"))
    run(platform.do("scale", instances=0))
    assert "data: /var/lib/utopia-data/shop/cart stays on agent-3" in lines(run(platform.do("remove")))
    assert "gets the data that an earlier release left on agent-3" in warning(run(platform.deploy(data="/data")))
    assert platform.host == "agent-3"
    run(platform.do("remove"))
    run(data_hosts.forget(platform.console.store, APP, "agent-3"))
    assert run(platform.deploy(data="/data"))["warnings"] == []


def test_the_host_outlasts_the_records_that_used_it(monkeypatch):
    monkeypatch.setattr(history, "KEPT", 1)
    platform = Planning()
    run(platform.deploy(**on("agent-3")))
    assert "stays on agent-3, and the application no longer sees it" in warning(run(platform.deploy()))
    run(platform.deploy(ROLLED_BACK, memory=64))
    run(history.prune(platform.console.store, APP))
    assert run(history.numbers(platform.console.store, APP)) == [2]  # the live one
    run(platform.deploy(data="/data"))
    assert platform.host == "agent-3"


def test_data_always_gets_a_host():
    platform = Planning()
    agents = platform.answers.pop("/master/slaves")
    with pytest.raises(ConsoleError, match="no host for `data`"):
        run(platform.deploy(data="/data"))
    platform.answers["/master/slaves"] = agents
    with pytest.raises(ConsoleError, match="does not fit"):
        run(platform.deploy(data="/data", memory=1_000_000))
    run(platform.deploy(data="/data", instances=0))
    assert platform.host


def test_no_refused_undo_is_offered():
    platform = Planning()
    run(platform.deploy(data="/data"))
    platform.put(platform.live | {"instances": 3})
    run(platform.do("scale", instances=1))
    assert not platform.job.undoable
    run(platform.deploy(instances=3))
    assert not platform.job.undoable
    assert run(platform.obstacles()) == {1: "shop/cart cannot run 3 instances with `data`"}
