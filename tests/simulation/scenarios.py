"""Stories with fixed commands and faults. They wait for messages and states, so they survive a change of timing."""

import asyncio
from functools import partial

from simulation.cluster.web import OneAnswer
from simulation.promises import bounds
from simulation.runtime.loop import Process
from simulation.workload import FILES
from simulation.world import CART, WORKER

SCENARIOS = {}
_LOCK = "/utopia/deployments/shop:cart"


def scenario(play):
    SCENARIOS[play.__name__.replace("_", "-")] = play
    return play


async def until(condition):
    async with asyncio.timeout(120):
        while not condition():
            await asyncio.sleep(0.01)


async def succeeds(work):
    command = await work
    assert (command.end or {}).get("status") == 0, command


def _consoles(world, *, ana, ben):
    """Send each user to one console: 0 is the leader."""
    found = world.stored.candidates("console")
    world.ana.consoles, world.ben.consoles = [found[ana]], [found[ben]]


def _is_free(world, app=CART):
    return lambda: not world.ledger.active(app)


# Promises that hold


@scenario
async def every_feature(world):
    """A seed also passes if the console refuses everything. Here each command must succeed."""
    ana = world.ana
    await ana.set_secret(CART)
    await succeeds(ana.deploy(CART, "good-2", secrets=["KEY"], release="migrate", **WORKER))
    await succeeds(ana.change(CART, "scale", instances=3))
    await succeeds(ana.change(CART, "restart"))
    await succeeds(ana.configure(CART))
    await succeeds(ana.change(CART, "rollback"))
    compared = {"canary": "20%", "compare": "10s", "promote": "auto"}
    await succeeds(ana.deploy(CART, "good-3", update=compared))
    assert (await ana.deploy(CART, "erring-4", update=compared)).end["status"] == 21
    assert (await ana.deploy(CART, "crash-5", **WORKER)).end["status"] == 21
    await succeeds(ana.deploy(CART, "late-6", update={"watch": "30s"}))
    await until(lambda: "good-3" in world.stored.definitions(CART)[CART].image and _is_free(world)())
    await succeeds(ana.preview(CART, "pr-1", "good-7", databases={"CACHE_URL": "redis"}))
    await ana.end_preview("pr-1")
    await succeeds(ana.deploy(FILES, "good", data="/data"))
    await ana.back_up(FILES)
    await succeeds(ana.change(FILES, "move"))
    await succeeds(ana.change(FILES, "restore"))
    await succeeds(ana.change(FILES, "remove"))
    world.load[CART] = 4
    await succeeds(ana.deploy(CART, "good-8", cpu=0.5, autoscale={"min": 1, "max": 4, "cpu": "50%"}))
    await until(lambda: len(world.mesos.of(CART)) == 4)
    assert {"secret delivered", "data deleted", "autoscaled"} <= world.story.reached


@scenario
async def all_checks_fail(world):
    """The health path fails for 70 s, as without its database. Then all instances hang, and new ones work."""
    await succeeds(world.ana.deploy(CART, "good-2", instances=2))
    await until(_is_free(world))
    old, (host,) = world.mesos.of(CART), world.stored.rule(CART)
    world.mesos.checks_fail = lambda _: True
    for second in range(70):
        await asyncio.sleep(1)
        assert world.edge.reached(host) == old or second < 10  # their checks are not at the same moment
        assert len(world.mesos.of(CART)) <= len(old) + 1
    world.mesos.checks_fail = old.__contains__
    await until(lambda: not any(each in old for each in world.mesos.of(CART)))


@scenario
async def all_checks_fail_during_the_watch(world):
    """The instances keep running, but their release has failed. The console blames it only if their agents answer."""
    for agent in world.mesos.agents.values():
        agent.address = f"{agent.hostname}:5051"
        world.sockets.listen(Process(agent.hostname), 5051, partial(OneAnswer, lambda _: (200, "")))
    await succeeds(world.ana.deploy(CART, "good-2", update={"watch": "60s"}))
    world.mesos.checks_fail = lambda each: each.release == 2
    await until(lambda: world.stored.definitions(CART)[CART].release == 3 and _is_free(world)())


@scenario
async def long_history(world):
    """No seed has enough releases to reach the limits. Without instances, a release is cheap."""
    await succeeds(world.ana.deploy(CART, "good-0"))
    await succeeds(world.ana.change(CART, "scale", instances=0))
    sizes = []
    for number in range(1, bounds.MOST_CHILDREN + 10):
        await succeeds(world.ana.deploy(CART, f"good-{number}"))
        await asyncio.sleep(0.2)
        sizes.append(len(world.stored.tree.nodes))
    world.story.expect(sizes[-1] <= sizes[-9], bounds.TOO_LARGE, CART, sizes[-9:])


# Faults that seeds have found


@scenario
async def slow_scheduler_splits_release(world):
    world.faults.at(r"scheduler-. > zookeeper .*/apps/shop_cart/", partial(world.faults.delay, seconds=7.3))
    await world.ana.deploy(CART, "good-2", **WORKER)


@scenario
async def late_request_changes_application(world):
    await succeeds(world.ana.deploy(FILES, "good-1", data="/data"))
    world.faults.at(r"console-. > \S+ PUT /v2/apps/shop/files", partial(world.faults.delay, seconds=30))
    await succeeds(world.ana.deploy(FILES, "good-2", data="/data"))
    await succeeds(world.ana.change(FILES, "move"))
    await succeeds(world.ana.change(FILES, "restart"))


@scenario
async def former_leader_changes_application(world):
    _consoles(world, ana=1, ben=1)
    world.faults.at(r"console-. > edge \w+ /api/services", (sent := world.loop.create_future()).set_result)
    first = asyncio.create_task(world.ana.deploy(CART, "good-2", routes=["sale.example.com"]))
    request = await asyncio.wait_for(sent, 60)
    while not request.is_answered:  # freeze it between two requests, where no time limit ends the step
        await asyncio.sleep(0)
    world.faults.freeze(request.client, 40)
    await succeeds(first)
    await succeeds(world.ana.deploy(CART, "good-3"))


@scenario
async def repeated_unlock_drops_next_change(world):
    _consoles(world, ana=1, ben=1)
    world.faults.at(rf"< zookeeper multi \S+/receipts/\S+ {_LOCK}", world.faults.lose)
    await succeeds(world.ana.change(CART, "scale", instances=3))
    assert world.faults.past
    await succeeds(world.ben.deploy(CART, "good-2"))


@scenario
async def repeated_lock_disowns_release(world):
    await succeeds(world.ana.deploy(CART, "good-2", autoscale={"min": 1, "max": 4, "cpu": "50%"}))
    _consoles(world, ana=1, ben=1)
    world.faults.at(f"< zookeeper .*{_LOCK}", world.faults.lose)
    await world.ana.deploy(CART, "good-3", autoscale={"min": 1, "max": 4, "cpu": "50%"})


@scenario
async def follower_gets_end_of_next_change(world):
    _consoles(world, ana=1, ben=0)
    world.faults.at(r"outside < .*/deployments 201", partial(world.faults.delay, seconds=12))
    restart = asyncio.create_task(world.ana.change(CART, "restart"))
    await until(lambda: world.ledger.active(CART))
    await world.ben.stop(CART)
    await until(_is_free(world))
    await succeeds(world.ben.change(CART, "scale", instances=3))
    await restart


@scenario
async def new_scheduler_empties_route(world):
    await succeeds(world.ana.deploy(CART, "good-2"))
    leader = world.stored.candidates("scheduler")[0]
    deployment = asyncio.create_task(world.ana.deploy(CART, "good-3"))
    await until(lambda: any(task.state == "TASK_STAGING" for task in world.mesos.tasks.values()))
    world.faults.split(leader, ["zookeeper"], 30)
    await until(lambda: world.stored.candidates("scheduler")[0] != leader)
    await deployment


@scenario
async def refused_release_stays_in_progress(world):
    world.faults.at(r"< zookeeper .*shop:cart/releases/2", lambda message: world.faults.crash(message.client, 2))
    await world.ana.deploy(CART, "good-2")


@scenario
async def refused_release_leaves_journal(world):
    await asyncio.gather(*(user.deploy(CART, "good-2", release="migrate") for user in (world.ana, world.ben)))


@scenario
async def restarted_router_applies_old_view(world):
    for name in ("api", "blog", "docs"):
        await succeeds(world.ana.deploy(f"shop/{name}", "good"))
        world.faults.crash("edge", 2)
        await asyncio.sleep(5)


@scenario
async def leader_outlasts_its_session(world):
    """ZooKeeper goes away while the leader confirms its term for a request to an agent."""
    await succeeds(world.ana.deploy(FILES, "good", data="/data"))
    world.faults.at(r"console-. < agent-. .*ticket", lambda _: world.faults.elect_zookeeper(20), skip=1)
    await succeeds(world.ana.change(FILES, "move"))
    assert world.faults.past


@scenario
async def long_effect_gets_no_answer(world):
    """The leader cannot confirm its term while it prepares the target, but keeps its session."""
    await succeeds(world.ana.deploy(FILES, "good", data="/data"))
    world.faults.at(r"console-. < agent-. .*ticket", lambda sent: world.faults.split(sent.client, ["zookeeper"], 5.5))
    await succeeds(world.ana.change(FILES, "move"))
    assert "does not confirm that this console leads" in world.story.text(details=True)


@scenario
async def new_scheduler_forgets_silent_edge(world):
    def disturb(_):
        world.faults.crash(world.stored.candidates("scheduler")[0], 2)
        world.faults.freeze("edge", 40)

    world.faults.at_step("watching", disturb)
    await succeeds(world.ana.deploy(CART, "good-2", update={"patience": "2m"}))


@scenario
async def router_watch_without_path(world):
    world.faults.elect_zookeeper(1)


import simulation.host_scenarios  # noqa: E402 - it adds its scenarios
import simulation.late_requests  # noqa: E402
import simulation.set_scenarios  # noqa: E402, F401
