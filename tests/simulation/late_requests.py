"""Scenarios in which a request arrives when its sender has gone on."""

import asyncio
from functools import partial

from simulation.scenarios import scenario, succeeds, until
from simulation.workload import FILES
from simulation.world import CART, OTHER_CART, WORKER


@scenario
async def late_request_changes_route(world):
    world.faults.at(r"console-. > edge POST /api/services", partial(world.faults.delay, seconds=30))
    await succeeds(world.ana.deploy(CART, "good-2", routes=["old.example.com"]))
    await succeeds(world.ana.deploy(CART, "good-3", routes=["new.example.com"]))
    await world.faults.heal()
    await asyncio.sleep(2)
    assert world.faults.past
    assert world.edge.reached("new.example.com")
    assert not world.edge.reached("old.example.com")


@scenario
async def lost_answer_repeats_change(world):
    world.faults.at(r"console-. < \S+ PUT /v2/apps/shop/cart", world.faults.lose)
    await succeeds(world.ana.deploy(CART, "good-2", **WORKER))
    assert world.faults.past


@scenario
async def late_swap_follows_its_undo(world):
    """The swap arrives while the failed restore still has its hold and its copy."""
    await succeeds(world.ana.deploy(FILES, "good", data="/data"))
    await world.ana.back_up(FILES)
    (disk,) = (each for each in world.disks.values() if FILES in each.folders)
    before = disk.folders[FILES]
    world.faults.at(r"console-. > \S+ POST \S+/swap/", partial(world.faults.delay, seconds=130))
    world.faults.at(r"console-. > \S+ DELETE \S+/hold/", partial(world.faults.delay, seconds=20))
    command = await world.ana.change(FILES, "restore")
    await world.faults.heal()
    assert (disk.folders[FILES] is before) == (command.end["status"] != 0)


@scenario
async def kill_overtakes_its_launch(world):
    """Mesos would call the task unknown, and start it afterwards. The second delay outlasts the call's time limit."""
    await succeeds(world.ana.deploy(FILES, "good", data="/data"))
    for seconds in (3, 40):
        await succeeds(world.ana.change(FILES, "scale", instances=0))
        launch = partial(world.faults.at, r"scheduler-. > mesos", partial(world.faults.delay, seconds=seconds))
        world.faults.at(r"< zookeeper .*/instances/\S+shop_files", lambda _, launch=launch: launch())
        before, start = len(world.faults.past), asyncio.create_task(world.ana.change(FILES, "scale", instances=1))
        await until(lambda before=before: len(world.faults.past) > before)
        await world.ben.stop(FILES)
        await start
        await succeeds(world.ana.change(FILES, "scale", instances=1))
        await world.faults.heal()
        await asyncio.sleep(3)
    assert "runs and is not known" not in world.story.text(details=True)


@scenario
async def two_teams_get_one_host_name(world):
    """The router checks the second rule before it has stored the first. So it accepts both, and one loses later."""
    due = world.loop.now + 2
    for skip in range(2):
        world.faults.at("> edge POST /api/services", lambda sent: world.faults.delay(sent, due - world.loop.now), skip)
    users = {CART: world.ana, OTHER_CART: world.eve}
    before = {app: world.stored.rule(app) for app in users}
    both = (user.deploy(app, "good-2", routes=["sale.example.com"]) for app, user in users.items())
    won, lost = sorted(await asyncio.wait_for(asyncio.gather(*both), 120), key=lambda each: each.end["status"])
    assert (won.end["status"], lost.end["status"]) == (0, 21)
    assert f"sale.example.com belongs to /{won.app}" in lost.end["error"]["cause"]
    await asyncio.sleep(2)
    assert {each.app for each in world.edge.reached("sale.example.com")} == {won.app}
    assert world.stored.rule(lost.app) == before[lost.app]
    assert {each.release for each in world.edge.reached(before[lost.app][0])} == {1}
