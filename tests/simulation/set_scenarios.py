"""Fixed stories of sets. Their clients vanish after the acceptance."""

import asyncio
import contextvars
import itertools
from functools import partial

from services.console.records import steps
from services.console.sets import order
from simulation.cluster.daemons import CONSOLES
from simulation.scenarios import scenario, succeeds, until
from simulation.stored import SETS
from simulation.users import deployment
from simulation.workload import API, DATABASE
from simulation.world import CART

_DB = {"databases": {"CACHE_URL": {"engine": "redis", "name": "db"}}}


async def _send(world, *entries, **options):
    world.ben.follows = False
    command = await world.ben.together(entries, **options)
    assert "members" in command.answer, command
    return command


async def _ends(world, command, status, *results):
    await until(report := partial(world.stored.document, f"{SETS}/ended/{command.set}"))
    assert (report()["end"]["status"], *(each["result"] for each in report()["members"])) == (status, *results)


@scenario
async def set_outlives_its_client_and_each_leader(world):
    for app in ("db", "api", "cart"):  # each crash hides that the member has started
        world.faults.at(rf"< zookeeper .*shop:{app}/receipts/", lambda message: world.faults.crash(message.client, 2))
    sent = await _send(world, deployment(API, "good", **_DB), deployment(CART, "good-2", uses=["api"], **_DB))
    await _ends(world, sent, 0, "deployed", "deployed", "unchanged", "deployed")
    assert len(world.faults.past) == 3
    await _ends(world, await _send(world, (CART, {"do": "remove"}), (API, {"do": "remove"})), 0, "removed", "removed")


@scenario
async def set_removes_callers_first_and_others_at_once(world):
    apps = (CART, API, other := "shop/other")
    entries = deployment(other, "good"), deployment(API, "good"), deployment(CART, "good-2", uses=["api"])
    await _ends(world, await _send(world, *entries), 0, *["deployed"] * 3)
    await _ends(world, await _send(world, *((app, {"do": "remove"}) for app in apps)), 0, *["removed"] * 3)
    caller, used, independent = (world.ledger.of(app)[-1] for app in apps)
    assert independent.began < caller.ended <= used.began


@scenario
async def set_ends_at_a_verdict_a_stop_or_a_canary(world):
    later = deployment(API, "good", uses=["cart"])
    sent = await _send(world, deployment(CART, "late-2", update={"watch": "30s"}), later, verdict=True)
    await _ends(world, sent, 21, "failed", "not started")
    for by_id in (False, True):
        sent = await _send(world, deployment(CART, "sick-3"), later)
        await until(lambda: world.ledger.active(CART))
        await (world.ana.stop_set() if by_id else world.ana.stop(CART))
        await _ends(world, sent, 21, "failed", "not started")
        assert world.ledger.of(CART)[-1].end["stopped"] == "ana"
    sent = await _send(world, deployment(CART, "good-4", update={"canary": "0%"}), later)
    await _ends(world, sent, 23, "continues", "not started")
    await _ends(world, await _send(world, later, deployment(CART, "good-5"), wait=5), 15, "deployed", "failed")


@scenario
async def set_never_overwrites_a_newer_change(world):
    sent = await _send(
        world, deployment(API, "good", update={"watch": "20s"}), deployment(CART, "good-2", uses=["api"]), verdict=True
    )
    await succeeds(world.ana.deploy(CART, "good-3"))
    await _ends(world, sent, 3, "deployed", "failed")
    slow = deployment(API, "good-4", update={"watch": "45s"})  # longer than a place lasts
    first = await _send(world, slow, deployment(CART, "good-4", uses=["api"]), verdict=True, wait=600)
    await asyncio.sleep(1)
    await _ends(world, await _send(world, deployment(CART, "good-5"), wait=600), 0, "deployed")
    await _ends(world, first, 0, "deployed", "deployed")
    assert "good-5" in world.stored.definitions(CART)[CART].image


def _workers(*tags, **settings):
    return [deployment(f"shop/w{at}", tag, instances=1, memory=32, **settings) for at, tag in enumerate(tags)]


@scenario
async def independent_members_and_their_watches_overlap(world):
    began, count = world.loop.now, order.AT_ONCE + 2
    sent = await _send(world, *_workers(*["good"] * count, update={"watch": "60s"}), verdict=True)
    await _ends(world, sent, 0, *["deployed"] * count)
    last = max(world.ledger.of(f"shop/w{at}")[0].ended for at in range(count))
    assert last + 59 < world.loop.now < began + 120


@scenario
async def set_starts_nothing_after_a_failure_and_finishes_the_rest(world):
    for app in ("w0", "w2"):  # each crash hides that the member has started
        world.faults.at(rf"< zookeeper .*shop:{app}/receipts/", lambda message: world.faults.crash(message.client, 2))
    slow, _, _ = _workers("good", "", "", update={"watch": "45s"})
    _, waits, _ = _workers("", "good", "", uses=["w0"])
    _, _, sick = _workers("", "", "sick")
    sent = await _send(world, slow, waits, sick, verdict=True)
    await _ends(world, sent, 21, "deployed", "not started", "failed")
    assert len(world.faults.past) == 2


@scenario
async def stop_reaches_all_members_that_run(world):
    sent = await _send(world, *_workers("sick", "sick"), deployment(API, "good", uses=["w1"]))
    await until(lambda: world.ledger.active("shop/w0") and world.ledger.active("shop/w1"))
    await world.ana.stop_set()
    await _ends(world, sent, 21, "failed", "failed", "not started")
    assert [world.ledger.of(f"shop/w{at}")[0].end["stopped"] for at in (0, 1)] == ["ana", "ana"]


@scenario
async def set_ends_with_its_preview(world):
    world.ben.follows = False
    sent = await world.ben.preview(CART, "pr-1", "good", **_DB)
    await world.ana.end_preview("pr-1")
    await until(lambda: not world.stored.previews())
    assert world.stored.document(f"{SETS}/ended/{sent.set}")["members"][-1]["result"] != "deployed"


@scenario
async def database_stays_for_accepted_deployments(world):
    async def is_kept():
        [row] = (await world.ana.request("GET", "/v1/databases"))[1]["databases"]
        assert list(row["users"]) == [CART]
        runs = row["state"] != "removed"
        refused = world.ana.change(DATABASE, "remove") if runs else world.ana.remove_data(DATABASE, row["host"])
        assert "needs the database" in (await refused).answer["error"]["what"]

    await succeeds(world.ana.deploy(CART, "good-2", **_DB))
    await succeeds(world.ana.change(CART, "remove"))
    world.ben.follows = False
    await world.ben.change(CART, **deployment(CART, "good-3", release="migrate", **_DB)[1])
    await is_kept()
    assert not world.stored.definitions(CART)
    await until(lambda: not world.ledger.active(CART))
    for app in (CART, DATABASE):
        await succeeds(world.ana.change(app, "remove"))
    sent = await _send(world, deployment(API, "good"), deployment(CART, "good-4", uses=["api"], **_DB))
    await is_kept()
    await _ends(world, sent, 0, "deployed", "deployed", "deployed")


async def _backed_up_database(world):
    await succeeds(world.ana.deploy(CART, "good-2", **_DB))
    await world.ana.back_up(DATABASE)


def _restore(world, app):
    return _send(world, (app, {"do": "restore", "of": "db"}))


@scenario
async def restore_into_a_new_database_outlives_its_client_and_each_leader(world):
    def crash():
        for host in CONSOLES:
            world.faults.crash(host, 2)

    def written(event, path):
        nonlocal left
        # The seeds interrupt the steps within a member.
        if event != "CHILD" and any(part in path for part in (f"{SETS}/open/", "/receipts/", "/secrets/")):
            left -= 1
            if left == 0:
                world.loop.call_soon(crash, context=context)

    await _backed_up_database(world)
    source, left, context = world.mesos.of(DATABASE), 0, contextvars.copy_context()
    world.stored.tree.observers.append(written)
    for number in itertools.count(1):  # the consoles crash after this write, until a restore needs fewer
        sent, left = await _restore(world, app := f"shop/copy-{number}"), number
        await _ends(world, sent, 0, "deployed", "deployed")
        await asyncio.sleep(15)
        assert [each.do for each in world.ledger.of(app)] == ["deploy", "restore"]
        assert (world.mesos.of(DATABASE), len(world.ledger.of(DATABASE))) == (source, 1)
        if left > 0:
            break
        await succeeds(world.ana.change(app, "remove"))
    left = 0
    assert number > 8


@scenario
async def restore_into_a_new_database_is_recognised_stopped_and_repeated(world):
    async def coming(**more):
        _, plan = await world.ana.request("POST", "/v1/apps/shop/copy/plan", {"do": "restore", "of": "db", **more})
        return plan.get("set", {}).get("id")

    await _backed_up_database(world)
    sent, [backup] = await _restore(world, "shop/copy"), world.backups.rows
    found = await asyncio.gather(coming(), coming(backup=backup), coming(at="latest"), coming(of="other"))
    assert found == [sent.set, sent.set, None, None]
    world.faults.at_step(steps.PREPARING, (reached := world.loop.create_future()).set_result)
    await reached
    await world.ana.stop_set()
    await _ends(world, sent, 21, "deployed", "failed")
    await _ends(world, await _restore(world, "shop/copy"), 0, "deployed")
    for app in ("shop/copy", DATABASE, CART):
        refused = await world.ben.together([(app, {"do": "restore", "of": "db"})])
        assert "overwrites none" in refused.answer["error"]["cause"]
