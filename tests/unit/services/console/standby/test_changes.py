"""What the plan refuses, and how the first member is left alone."""

from __future__ import annotations

import asyncio
import json
from dataclasses import replace
from types import SimpleNamespace
from unittest import mock

import pytest

from services.console.errors import AwayError
from services.console.platform.links import Links
from services.console.records import pairs
from services.console.records.spec import Spec
from services.console.releases import standby
from services.console.standby import leaving
from utopia_lib.model import definition
from utopia_lib.model.databases.server import Server

MEMBER = Server(team="shop", name="db", engine="postgres", version="15", memory=256, standby=("cart",))
DEPLOY = mock.Mock(restores=False, new_settings=True)


def spec(**changes):
    return Spec(application=definition.read(replace(MEMBER, **changes).file(), "", ""))


def records(leader, holder, other=None):
    return pairs.Records({"leader": leader, "sync": json.dumps({"leader": holder, "sync_standby": other})})


@pytest.fixture
def world(monkeypatch):
    """Return the stand-ins for the store, for the twin's facts, and for the agents."""
    made = mock.AsyncMock(twin=mock.Mock(app="shop/db-twin", live=None, running=None, data_host=""))
    made.read.return_value = records("db", "db")
    for name in ("read", "change", "switch"):
        monkeypatch.setattr(pairs, name, getattr(made, name))
    for module in (standby, leaving):
        monkeypatch.setattr(module, "gather", mock.AsyncMock(return_value=made.twin))
    monkeypatch.setattr(standby.databases, "last_settings", lambda _: None)
    monkeypatch.setattr(standby, "hosts", made.hosts)
    monkeypatch.setattr(leaving.releases, "remove", made.remove)
    monkeypatch.setattr(leaving.removal, "remove", made.delete)
    monkeypatch.setattr(leaving, "Hosts", lambda *_: made)
    made.ask.return_value = {"exists": True}
    return made


def refusal(before, after, **console):
    facts = SimpleNamespace(app="shop/db", spec=before)
    return str(asyncio.run(standby.findings(mock.Mock(**console), facts, after, DEPLOY)))


def test_what_a_standby_needs(world):
    world.hosts.return_value = ["agent-1"]
    assert "add the role `failover-store`" in refusal(None, spec(), failover=None)
    assert "two agents" in refusal(None, spec())
    assert "memory: 256" in refusal(None, spec(memory=128))
    world.read.side_effect = AwayError("The failover store", "no answer")
    assert "no majority" in refusal(None, spec())
    assert refusal(None, spec(standby=())) == "[]"


def test_each_agent_needs_utopia_links(world, monkeypatch):
    world.hosts.return_value = ["agent-1", "agent-2"]
    agents = [{"hostname": f"agent-{number}", "active": number < 4} for number in range(1, 5)]
    monkeypatch.setattr(standby.mesos, "slaves", mock.AsyncMock(return_value=agents))
    monkeypatch.setattr(standby.links, "read", mock.AsyncMock(return_value=Links(closed=["agent-1"], open=["agent-2"])))
    assert "does not report from agent-3'" in refusal(None, spec()).replace('"', "'")


@pytest.mark.parametrize("after", [spec(standby=()), None])
def test_the_twin_stays_while_it_has_the_only_copy(world, after):
    world.twin.live, world.read.return_value = True, records("db-twin", "db-twin")
    assert "may have rows that shop/db lacks" in refusal(spec(), after)
    assert "may have rows" in asyncio.run(leaving.advance(mock.Mock(), "shop/db"))
    assert (world.remove.called, world.switch.called, world.change.called) == (False, False, False)


def test_the_twin_stays_within_the_lease_of_a_dead_primary(world):
    world.twin.live, world.ask.side_effect = True, leaving.AgentError("agent-1 does not answer")
    assert "does not confirm" in asyncio.run(leaving.advance(mock.Mock(), "shop/db"))
    assert not world.remove.called


@pytest.mark.parametrize(
    ("pair", "has_more", "is_deleted"), [("a", False, True), ("a", True, False), ("b", False, False)]
)
def test_only_a_mere_copy_is_deleted(world, pair, has_more, is_deleted):
    state = json.dumps({"offer": "x", "id": pair, "has_more": has_more})
    world.read.return_value = pairs.Records(
        {**records("db", "db").texts, "pair": '{"id": "a"}', "states/db-twin": state}
    )
    world.twin.data_host = "agent-2"
    assert not asyncio.run(leaving.advance(mock.Mock(), "shop/db"))
    assert world.delete.called == is_deleted


def test_the_twin_leaves_only_after_the_switch(world):
    world.twin.live, world.read.return_value = True, records("db-twin", "db-twin", "db")
    assert asyncio.run(leaving.advance(mock.Mock(), "shop/db"))
    assert (world.switch.called, world.remove.called) == (True, False)
    world.read.return_value = records("db", "db")
    assert asyncio.run(leaving.advance(mock.Mock(), "shop/db"))
    assert (world.remove.called, world.change.called) == (True, False)
    world.twin.live = None
    assert not asyncio.run(leaving.advance(mock.Mock(), "shop/db"))
    assert world.change.call_args.args[-1] == {"pair": {"id": "", "alone": True}}
