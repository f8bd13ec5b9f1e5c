"""Real members are lost, replaced and removed, and there is never a second store."""

import asyncio
import json
import shutil
import subprocess
from functools import partial

import pytest
from harness.etcd import Member, Store
from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.base import paths

DATABASE, RECORDS = "shop/db", {"sync": "b"}


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with Store(tmp_path_factory.mktemp("store")) as made:
        yield made


@pytest.fixture
def store(running):
    async def write():
        async with running.client() as client:
            await client.put(DATABASE, "sync", "b")

    asyncio.run(write())
    return running


def records(store):
    async def read():
        async with store.client() as client:
            return await client.records(DATABASE)

    return asyncio.run(read())


def names(member):
    status, text = member.ask("/v3/cluster/member/list", {})
    return sorted(each.get("name", "") for each in json.loads(text)["members"]) if status == 200 else []


def test_the_founder_joins_again_after_the_loss_of_its_folder(store):
    first = store.members[0]
    shutil.rmtree(first.folder)
    assert first.process.wait(60) == 1
    first.start()  # as systemd does
    store.wait()
    assert (records(store), names(first)) == (RECORDS, ["store-1", "store-2", "store-3"])


def test_without_a_majority_only_the_printed_command_gives_an_empty_store(store):
    *lost, last = store.members
    for member in lost:
        member.kill()
        shutil.rmtree(member.folder)
    for member in lost:
        member.start()
    command = "bootstrap ssh store-3 -- sudo /usr/lib/utopia/failover-forget"
    for member in store.members:
        eventually(lambda member=member: member.ask("/health")[1].endswith(command), 60, member.log)
    assert lost[0].ask("/version")[0] == 0  # so Patroni tries another member
    assert not any((member.folder / "member").exists() for member in lost)
    last.kill()
    shutil.rmtree(last.folder / "member")
    last.start()
    store.wait()
    assert (records(store), len(names(last))) == ({}, 3)


def test_a_member_at_a_new_address_replaces_a_dead_one(store):
    store.members.pop().kill()
    store.members.append(Member(store, "store-0"))
    store.members[-1].start()
    store.wait()  # the others still have their old settings
    assert (records(store), names(store.members[-1])) == (RECORDS, ["store-0", "store-1", "store-2"])


def test_a_member_keeps_its_data_at_another_address(store):
    moved = store.members[-1]
    moved.kill()
    moved.peer_port = free_port()
    moved.start()
    listed = partial(store.members[0].ask, "/v3/cluster/member/list", {})
    eventually(lambda: f":{moved.peer_port}" in listed()[1], 60, moved.log)
    store.wait()
    assert (records(store), len(names(moved))) == (RECORDS, 3)


def test_members_that_leave_take_no_majority_with_them(store):
    for member in store.members[:2]:
        subprocess.run([*member.command, "--leave"], cwd=paths.CHECKOUT, check=True)
        member.kill()
        store.members.remove(member)
    store.wait()
    assert (records(store), len(names(store.members[0]))) == (RECORDS, 1)
