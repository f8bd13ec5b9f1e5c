"""Real members are lost, replaced and removed, and there is never a second store."""

import asyncio
import json
import shutil
import subprocess

import pytest
from harness.etcd import HOST, Member, Store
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
    write(running)
    return running


def write(store):
    async def put():
        async with store.client() as client:
            await client.put(DATABASE, "sync", "b")

    asyncio.run(put())


def records(store):
    async def read():
        async with store.client() as client:
            return await client.records(DATABASE)

    return asyncio.run(read())


def entries(member):
    status, text = member.ask("/v3/cluster/member/list", {})
    return json.loads(text)["members"] if status == 200 else []


def names(member):
    return sorted(each.get("name", "") for each in entries(member))


def id_at(member, asked):
    """Return the id that `asked` lists at the present address of `member`, or None."""
    peer = f"https://{HOST}:{member.peer_port}"
    return next((each["ID"] for each in entries(asked) if each["peerURLs"] == [peer]), None)


def move(store, member, witness):
    """Give it another address. The others' settings must have the former one, or they remove it after 10 s."""
    member.kill()
    member.peer_port = free_port()
    member.start()
    eventually(lambda: id_at(member, witness), 60, member.log)
    store.wait([member, witness])
    write(store)  # etcd saves only with the next entry that a change is committed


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


@pytest.mark.parametrize("others_move", [False, True], ids=["etcd is told", "etcd reaches nobody"])
def test_a_member_that_was_removed_in_its_absence_joins_again(store, others_move):
    first, second, absent = store.members
    absent.kill()  # the settings of the others still lack it
    eventually(lambda: names(first) == [first.name, second.name], 60, first.log)
    if others_move:
        move(store, first, second)
        move(store, second, first)
    absent.start()

    def serves():
        if absent.process.poll() is not None:
            absent.start()  # as systemd does
        return absent.ask("/health")[0] == 200

    eventually(serves, 120, absent.log)
    store.wait()
    assert (records(store), names(absent)) == (RECORDS, ["store-0", "store-1", "store-2"])


def test_a_member_keeps_its_data_at_another_address(store):
    moved, witness, _ = store.members
    former = eventually(lambda: id_at(moved, witness), 60, witness.log)
    move(store, moved, witness)
    store.wait()
    assert (records(store), len(names(moved)), id_at(moved, witness)) == (RECORDS, 3, former)


def test_members_that_leave_take_no_majority_with_them(store):
    for member in store.members[:2]:
        subprocess.run([*member.command, "--leave"], cwd=paths.CHECKOUT, check=True)
        member.kill()
        store.members.remove(member)
    store.wait()
    assert (records(store), len(names(store.members[0]))) == (RECORDS, 1)
