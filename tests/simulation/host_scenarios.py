"""Stories in which a host dies together with all leaders, returns, or lacks an image. Times count from the loss."""

import asyncio
from collections import Counter

from simulation.cluster.daemons import AGENTS, CONSOLES
from simulation.scenarios import scenario, succeeds, until
from simulation.workload import FILES
from simulation.world import CART

GOAL = 60  # seconds


def _serving(world, app=CART):
    """Return the number of healthy containers on each host that Mesos reaches."""
    return Counter(each.host for each in world.mesos.of(app) if each.is_healthy and each.task.agent.reachable)


def _is_routed(world, name):
    return sum(each.task.agent.reachable for each in world.edge.reached(name)) == _serving(world).total()


def _lose(world, agent, seconds):
    """Return a function that gives the seconds since the loss. The edge sends users to the console that is left."""
    began = world.loop.now
    world.ana.consoles = [each for each in CONSOLES if each != world.stored.candidates("console")[0]]
    world.faults.lose_leading_host(agent, seconds)
    return lambda: world.loop.now - began


def _within(world, seconds, what):
    world.story.note("story", f"{what} after {seconds:.0f} s")
    assert seconds <= GOAL, what


async def _accepted(command):
    """Repeat a command that finds no leader, and require its success."""
    while (sent := await command()).status in (0, 503):
        await asyncio.sleep(1)
    assert (sent.end or {}).get("status") == 0, sent


async def _read(world, path):
    status, document = await world.ana.request("GET", f"/v1/apps{path}")
    assert status == 200, document
    return document


async def _with_backup(world):
    await succeeds(world.ana.deploy(FILES, "good", data="/data"))
    await world.ana.back_up(FILES)
    await until(lambda: "/utopia/folders/shop:files" in world.stored.tree.nodes)
    return world.mesos.of(FILES)[0]


@scenario
async def dead_host_is_replaced_and_gets_instances_again(world):
    await succeeds(world.ana.deploy(CART, "good-2", instances=3))
    (name,) = world.stored.rule(CART)
    since = _lose(world, AGENTS[0], 80)
    await until(lambda: _serving(world).total() == 3 and _is_routed(world, name))
    _within(world, since(), "all instances")
    await until(lambda: since() > 80 + 10)
    assert not any(each.host == AGENTS[0] for each in world.mesos.containers.values())
    while _serving(world) != dict.fromkeys(AGENTS, 1):
        assert len(world.edge.reached(name)) >= 3
        assert since() < 80 + 120
        await asyncio.sleep(0.2)


@scenario
async def changes_wait_for_no_dead_host(world):
    await succeeds(world.ana.deploy(CART, "good-2", instances=3))
    since = _lose(world, AGENTS[0], 110)
    await _accepted(lambda: world.ana.deploy(CART, "good-3", instances=3, update={"patience": "2m"}))
    _within(world, since(), "a deployment")
    await succeeds(world.ana.change(CART, "rollback"))
    await succeeds(world.ana.change(CART, "scale", instances=1))
    assert since() < 110


@scenario
async def restore_waits_for_no_dead_host(world):
    """The old instance runs on while its host is cut off. After the return it must stop, and its folder is stale."""
    old = await _with_backup(world)
    since = _lose(world, old.host, 100)
    await asyncio.sleep(45)
    (problem,) = (await _read(world, f"/{FILES}/why"))["problems"]
    *command, target = problem["next"][1].partition("    ")[0].split()
    assert (old.host in problem["text"], " ".join(command)) == (True, f"utopia data restore -a {FILES} --to")
    state = await _read(world, f"/{FILES}")
    assert state["problem"]
    assert f"--to {target}" in str(state["reminders"])
    assert f"its host {old.host} does not answer" in [each["problem"] for each in (await _read(world, ""))["apps"]]
    began = since()
    await succeeds(world.ana.change(FILES, "restore", to=target))
    _within(world, since() - began, "a restore")
    await asyncio.sleep(100 - since() + 10)
    assert [each.host for each in world.mesos.of(FILES)] == [target]
    await asyncio.sleep(20)
    assert world.disks[old.host].left == {FILES: target}


@scenario
async def restore_starts_before_the_host_is_given_up(world):
    old = await _with_backup(world)
    since = _lose(world, old.host, 80)
    target = next(each for each in AGENTS if each != old.host)
    await _accepted(lambda: world.ana.change(FILES, "restore", to=target))
    _within(world, since(), "a restore")


@scenario
async def returning_host_keeps_its_only_writer(world):
    """The scheduler waits with a replacement, and the host is offered before its tasks are reported."""
    old = await _with_backup(world)
    _lose(world, old.host, 60)
    await asyncio.sleep(75)
    assert world.mesos.of(FILES) == [old]


@scenario
async def slow_agent_keeps_its_instances(world):
    await succeeds(world.ana.deploy(CART, "good-2", instances=3))
    before = set(world.mesos.containers)
    world.mesos.fail_over(AGENTS[0])
    await asyncio.sleep(60)
    world.mesos.register(AGENTS[0])
    await asyncio.sleep(10)
    assert set(world.mesos.containers) == before


@scenario
async def slow_agent_delays_no_replacement(world):
    """An agent whose login reaches the new master too early tries again only after some seconds."""
    await succeeds(world.ana.deploy(CART, "good-2", instances=3))
    world.network.split(AGENTS[0], world.sockets.addresses, 60)
    world.mesos.fail_over(*AGENTS[:2])
    await asyncio.sleep(15)
    world.mesos.register(AGENTS[1])
    await asyncio.sleep(12)
    assert sum(each.host != AGENTS[0] for each in world.mesos.of(CART)) == 3
    await asyncio.sleep(35)
    world.mesos.register(AGENTS[0])


@scenario
async def most_agents_are_silent_after_an_election(world):
    await succeeds(world.ana.deploy(CART, "good-2", instances=3))
    before = set(world.mesos.containers)
    for host in AGENTS[:2]:
        world.network.split(host, ["mesos", *world.stored.candidates("scheduler")], 28)
    world.mesos.fail_over(*AGENTS[:2])
    await asyncio.sleep(28)
    for host in AGENTS[:2]:
        world.mesos.register(host)
    await asyncio.sleep(10)
    assert set(world.mesos.containers) == before


@scenario
async def host_without_the_image_is_avoided(world):
    await succeeds(world.ana.deploy(CART, "good-2", instances=2))
    (lacking,) = set(AGENTS) - set(_serving(world))
    tried = []
    world.mesos.cannot_pull = lambda each: each.host == lacking and not tried.append(each)
    await succeeds(world.ana.change(CART, "scale", instances=3))
    why = await _read(world, f"/{CART}/why")
    assert "not a release" in why["problems"][0]["text"]
    assert "rollback" not in str(why)
    await succeeds(world.ana.change(CART, "restart"))
    assert len(tried) == 1


@scenario
async def rollback_that_cannot_pull_ends_soon(world):
    """The registry goes away after the first new instance of a restart."""
    await succeeds(world.ana.deploy(CART, "good-2", instances=3))
    started = []
    world.mesos.cannot_pull = lambda each: bool(started) or started.append(each)
    began = world.loop.now
    assert (await world.ana.change(CART, "restart")).end["status"] == 22
    _within(world, world.loop.now - began, "the end of the restart")
    assert "rollback" not in str(await _read(world, f"/{CART}/why"))
    (row,) = (each for each in (await _read(world, ""))["apps"] if f"{each['team']}/{each['name']}" == CART)
    assert (row["deploying"], row.get("failure")) == (False, None), row
    world.mesos.cannot_pull = lambda each: "good-2" in each.image
    await succeeds(world.ana.change(CART, "rollback"))
