"""Aim one mishap of each seed at a step. Chance alone seldom hits a step that lasts milliseconds."""

import asyncio
from functools import partial
from itertools import product

from services.console.records import steps

_ROLL = (steps.NEW, steps.SENDING, steps.WATCHING)
_STEPS = {
    "Canaries": (steps.STARTING, steps.COMPARING, steps.WAITING, steps.PROMOTING, steps.SENDING),
    "Data": (steps.PREPARING, steps.HOLDING, steps.STOPPING, steps.COPYING, steps.SWITCHING, *_ROLL[1:]),
    "Rolls": (steps.COMMAND, *_ROLL),
}


def plan(world, theme, number):
    """Prepare the mishap of the story with this number among those of its theme. A third of them has none."""
    own = _STEPS.get(type(theme).__name__, _ROLL)
    choices = [*product(own, [_stop]), (steps.SENDING, _refuse), (steps.REVERTING, _refuse)]
    choices += [(steps.BACK, _replace_leader), (own[number % len(own)], _replace_leader)]
    if (index := number % (len(choices) * 3 // 2)) < len(choices):
        step, mishap = choices[index]
        world.faults.at_step(step, partial(mishap, world))


def _stop(world, change):
    """A user stops the change, while the leader restarts."""
    _replace_leader(world, change)
    user = world.eve if change.app.startswith(f"{world.eve.team}/") else world.ben
    return asyncio.create_task(user.stop(change.app))


def _replace_leader(world, _):
    for host in world.stored.candidates("console")[:1]:
        world.faults.crash(host, 2)


def _refuse(world, _):
    world.faults.refuse_definitions(3)
