"""Test late changes of data, with the agent's real server."""

import asyncio
import threading
from contextlib import nullcontext

import pytest
from real_servers import two_data_hosts
from stand_ins.small_console import small_console

from services.console.data import agents
from services.console.data.transfer import Flow, Hosts
from services.console.errors import AwayError
from services.console.platform import fencing

APP, ID = "shop/files", "a" * 32


@pytest.fixture
def lab(tmp_path):
    with two_data_hosts.running(tmp_path, "one", "two") as (found, settings):
        found["one"].store(APP)
        yield Hosts(small_console(**settings).settings, APP), found["one"].root


async def delete(hosts):
    async with agents.connected(hosts.settings) as known:
        await known.request("DELETE", "one", f"/{APP}")


@pytest.mark.parametrize("leads", [False, True])
@pytest.mark.parametrize("change", ["delete", "swap", "discard", "release"])
def test_only_the_leader_goes_on_after_another_ticket(lab, change, leads):
    hosts, root = lab

    async def still_leads():
        return leads

    async def freeze_after_the_confirmation():
        fencing.TERM.set(None)
        await hosts.ask("PUT", "one", f"hold/{ID}")
        return True

    async def story():
        await hosts.ask("PUT", "one", f"hold/{ID}")
        copy = await hosts.send(hosts.files("one", ID), "one", f"restored/{ID}", Flow())
        before, terms = sorted(root.rglob("*")), [still_leads, freeze_after_the_confirmation]
        requests = {
            "swap": ("POST", "one", f"swap/{ID}/{copy['inode']}/20260101-000000"),
            "discard": ("DELETE", "one", "copies"),
            "release": ("DELETE", "one", f"hold/{ID}"),
        }
        fencing.TERM.set(lambda: asyncio.create_task(terms.pop()()))
        with nullcontext() if leads else pytest.raises(AwayError):
            await (delete(hosts) if change == "delete" else hosts.ask(*requests[change]))
        assert not terms
        assert (sorted(root.rglob("*")) != before) is leads

    asyncio.run(story())


def test_the_next_change_waits_for_one_whose_console_has_left(lab, monkeypatch):
    hosts, begun, may_end = lab[0], threading.Event(), threading.Event()

    def slowly(_folder):
        begun.set()
        may_end.wait(30)

    async def story():
        first = asyncio.create_task(hosts.ask("DELETE", "one", "copies"))
        assert await asyncio.to_thread(begun.wait, 30)
        first.cancel()
        second = asyncio.create_task(hosts.ask("PUT", "one", f"hold/{ID}"))
        assert not (await asyncio.wait([second], timeout=0.5))[0]
        may_end.set()
        assert await second == {"renewed": False, "in_use": False}

    monkeypatch.setattr("services.agent.data.copies.discard", slowly)
    asyncio.run(story())


def test_an_agent_without_tickets_gets_the_change(lab, monkeypatch):
    monkeypatch.setattr("services.agent.data.moves.Moves.answer", lambda _: False)
    asyncio.run(delete(lab[0]))
    assert not (lab[1] / APP).exists()
