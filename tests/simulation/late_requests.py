"""Scenarios in which a request arrives when its sender has gone on."""

import asyncio
from functools import partial

from simulation.scenarios import scenario, succeeds
from simulation.workload import FILES
from simulation.world import CART, WORKER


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
