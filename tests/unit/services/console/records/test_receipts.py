"""A change writes only while it has the lock, and its end can be read by its id."""

import asyncio
import contextlib
from dataclasses import replace

import pytest
from stand_ins import stored_changes
from stand_ins.small_console import Tree, small_console

from services.console.errors import ConsoleError
from services.console.records import history, journals, receipts, running
from services.console.records.documents import Job, Journal, Release
from services.console.releases import stream

APP = "shop/cart"
run = asyncio.run


def job(name, **fields):
    return Job(**{"id": name, "app": APP, "do": "scale", "release": 1, "by": "dev1", "at": 0.0, **fields})


async def begin(store, name):
    return await journals.begin(store, job(name), Journal(id=name, step="new"))


async def end(store, name):
    kept = await journals.read(store, job(name)) or await begin(store, name)
    await journals.save(store, job(name), replace(kept.value, end={"seconds": 1, "text": name}), kept.revision)
    await running.finish(store, job(name))


async def older_start(store, job):
    return await store.create(receipts.lock_path(APP), job)


LATE = {
    "finish": lambda store: running.finish(store, job("a")),
    "change": lambda store: running.stop(store, running.Running(job("a"), "", 0), "dev2"),
    "begin": lambda store: begin(store, "a"),
    "save": lambda store: journals.save(store, job("a"), Journal(id="a", step="late"), 0),
}


@pytest.mark.parametrize("start", [stored_changes.lock, older_start])
@pytest.mark.parametrize("then", ["next change", "next preview", "deleted preview"])
@pytest.mark.parametrize("frozen", ["before its reads", "before its write"])
@pytest.mark.parametrize("call", LATE)
def test_a_former_leader_changes_nothing(call, frozen, then, start):
    tree, expected = Tree(), {}
    store, former = small_console(tree).store, small_console(tree).store

    async def go_on():
        await end(store, "a")
        if then != "next change":
            tree.nodes = {path: node for path, node in tree.nodes.items() if "shop:cart" not in path}
        if then != "deleted preview":
            await stored_changes.lock(store, job("b"))
            await begin(store, "b")
        expected.update(tree.nodes)

    async def commit(writes):
        if not expected:
            await go_on()
        return await store.commit(writes)

    former.commit = commit
    run(start(store, job("a")))
    if frozen == "before its reads":
        run(go_on())
    with contextlib.suppress(journals.ReplacedError):
        assert not run(LATE[call](former))
    assert tree.nodes == expected


def test_a_journal_does_not_begin_again_and_a_repeated_save_counts():
    store, sent = small_console().store, Journal(id="a", step="sending")
    run(stored_changes.lock(store, job("a")))
    assert run(begin(store, "a")) == run(begin(store, "a"))
    assert [run(journals.save(store, job("a"), sent, 0)) for _ in range(2)] == [(sent, 1)] * 2
    with pytest.raises(journals.ReplacedError):
        run(begin(store, "a"))


@pytest.mark.parametrize("has_closed_receipt", [False, True], ids=["of 0.4.0", "from a backup"])
def test_a_lock_without_an_open_receipt_ends(has_closed_receipt):
    console = small_console()
    if has_closed_receipt:
        run(stored_changes.lock(console.store, job("a")))
        run(running.finish(console.store, job("a")))
    run(older_start(console.store, job("a")))
    run(console.store.create(journals.path(APP, 1), Journal(id="a", step="watching")))
    run(end(console.store, "a"))
    assert run(stream.of_job(console, APP, "a")).over


def test_the_last_ends_are_kept_and_a_canary_outlasts_them():
    console, names = small_console(), [str(number) for number in range(receipts.KEPT + 3)]
    canary = job("canary", do="deploy", release=2, canary={"share": 10, "promote": "manual", "compare": 0, "url": ""})
    run(stored_changes.lock(store := console.store, canary))
    run(journals.begin(store, canary, Journal(id="canary", step="canary", canary={"stage": "waiting"})))
    for name in names:
        assert run(stored_changes.lock(store, job(name), beside=True))
        run(end(store, name))
    found = [run(stream.of_job(console, APP, name)) for name in names]
    assert [each and each.list[-1]["text"] for each in found] == [None] * 3 + names[3:]
    assert run(store.names("apps/shop:cart/receipts")) == sorted(["canary", *names[3:]])
    assert run(running.job_of(store, APP)) == canary


def test_a_follower_without_an_id_stays_with_its_change():
    async def follow(console):
        await stored_changes.lock(store := console.store, job("a"))
        await journals.begin(store, job("a"), Journal(id="a", step="new", events=[{"n": 1}]))
        await anext(events := stream.events(console, APP, 1))
        await end(store, "a")
        await stored_changes.lock(store, job("b"))
        await end(store, "b")
        return [each["text"] async for each in events]

    assert run(follow(small_console())) == ["a"]


@pytest.mark.parametrize("job_id", ["unknown", "../releases/1", "..", "a\0", "a" * 5000])
def test_a_wrong_id_has_no_events(job_id):
    with pytest.raises(ConsoleError, match="are not stored"):
        run(stream.known(small_console(), APP, 1, job_id=job_id))


def test_a_record_that_never_got_the_lock_is_shown_as_not_started():
    store = small_console().store
    for name in ("just ended", "refused", "a"):
        run(stored_changes.add_release(store, APP, Release(release=1, id=name, by="dev1")))
    found = run(history.latest(store, APP))
    run(history.change(store, APP, 1, result="live"))
    run(stored_changes.lock(store, job("a")))
    assert [each.result for each in run(history.shown(store, APP, found))] == ["", "not started", ""]
