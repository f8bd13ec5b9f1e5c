"""A request stores its whole change once, or nothing."""

from asyncio import run

import pytest
from stand_ins.planning_console import APP, Planning, file
from stand_ins.small_console import Tree

from services.console.errors import ConsoleError
from services.console.records import journals, running
from services.console.records.documents import Journal
from services.console.releases import plan, requests
from services.console.releases.request import Request

REQUESTS = [
    Request(do="deploy", file=file(image="example/cart:2", release="migrate")),
    Request(do="config", config={"MODE": "fast"}),
    Request(do="scale", instances=1),
    Request(do="restart"),
]


def deployed():
    platform = Planning(tree=(tree := Tree()))
    run(platform.deploy(instances=2))
    return platform.console, tree


@pytest.mark.parametrize("wanted", REQUESTS, ids=lambda each: each.do)
def test_the_loser_of_a_race_stores_nothing(wanted):
    console, tree = deployed()
    planned = run(plan.make(console, APP, wanted))
    run(requests.start(console, APP, Request(do="restart"), "dev2"))
    before = dict(tree.nodes)
    with pytest.raises(ConsoleError, match="in progress; nothing was changed"):
        run(requests.launch(console, planned, wanted, "dev1"))
    assert tree.nodes == before


@pytest.mark.parametrize("has_ended", [False, True])
@pytest.mark.parametrize("wanted", REQUESTS, ids=lambda each: each.do)
def test_an_id_starts_once(wanted, has_ended, monkeypatch):
    (console, tree), make, first, stored = deployed(), plan.make, {}, {}

    async def overtaken(*arguments, **options):
        planned = await make(*arguments, **options)
        first.update((await requests.launch(console, planned, wanted, "dev1", job_id="a")).document)
        if has_ended:
            await running.finish(console.store, await running.job_of(console.store, APP))
        stored.update(tree.nodes)
        return planned

    monkeypatch.setattr(plan, "make", overtaken)
    answers = [run(requests.start(console, APP, wanted, "dev1", job_id="a")) for _ in range(2)]
    assert answers == [({"app": APP, "release": first["release"], "id": "a"}, True)] * 2
    assert tree.nodes == stored


def test_the_first_journal_replaces_one_that_an_older_console_has_left():
    console, _ = deployed()
    run(console.store.create(journals.path(APP, 2), Journal(id="refused", step="new")))
    run(requests.start(console, APP, REQUESTS[0], "dev1", job_id="a"))
    journal = run(journals.of_release(console.store, APP, 2))
    assert (journal.id, journal.step) == ("a", "release command")


def test_a_config_near_the_size_limit_starts():
    console = (platform := Planning()).console
    run(platform.do("deploy", file=f"name: cart\nteam: shop\nimage: a:1\nconfig: {{A: {'😀' * 90_000}}}"))
    config = {f"TEXT_{number}": "x" * 20_000 for number in range(6)}
    assert run(requests.start(console, APP, Request(do="config", config=config), "dev1")).started
    assert run(console.store.get("config/shop:cart/1")).document["new"] == config
