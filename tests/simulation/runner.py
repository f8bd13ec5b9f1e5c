"""Start the world once, and play each story in a fork of this process.

So a story costs no imports and no start, and cannot depend on the stories before it.
"""

import asyncio
import json
import os
import random
import select
import signal
import traceback

from simulation import upgrade, workload
from simulation.scenarios import SCENARIOS

STORY_SECONDS = 1800  # simulated, for its commands
CPU_SECONDS = 60  # for one story; it only ends an endless loop


def outcomes(world, names, *, details, processes):
    """Yield a JSON document for each seed or scenario, when it ends. `error`: the simulation itself has failed."""
    running = {}  # by pipe: the story's name and process
    for name in names:
        reading, child = _fork(world, name, details)
        running[reading] = name, child
        if len(running) == processes:
            yield _next_outcome(running)
    while running:
        yield _next_outcome(running)


def _fork(world, name, details):
    reading, writing = os.pipe()
    if not (child := os.fork()):
        try:
            os.close(reading)
            with os.fdopen(writing, "w") as pipe:
                pipe.write(json.dumps(_play(world, name, details)))
            os._exit(0)
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(1)
    os.close(writing)
    return reading, child


def _next_outcome(running):
    """Wait until a story ends. If its process dies, only that story fails."""
    reading = select.select(list(running), [], [])[0][0]
    name, child = running.pop(reading)
    with os.fdopen(reading) as pipe:
        text = pipe.read()
    _, status, usage = os.wait4(child, 0)
    if status:
        error = f"its process exited with status {os.waitstatus_to_exitcode(status)}"
        result = {"name": name, "violations": [], "error": error, "story": "", "digest": 0, "reached": [], "seconds": 0}
    else:
        result = json.loads(text)
    return {**result, "cpu": usage.ru_utime + usage.ru_stime}


def _commands(world, name):
    if name.startswith("upgrade:"):
        return upgrade.play(world, name.partition(":")[2])
    return workload.play(world, int(name)) if name.isdecimal() else SCENARIOS[name](world)


def _play(world, name, details):
    signal.signal(signal.SIGVTALRM, signal.default_int_handler)
    signal.setitimer(signal.ITIMER_VIRTUAL, CPU_SECONDS)
    random.seed(name)  # Python seeds it anew in a fork, with real chance
    story, began, error = world.story, world.loop.now, ""
    try:
        world.loop.run(asyncio.wait_for(_commands(world, name), STORY_SECONDS))
        world.loop.run(world.finish())
    except (Exception, KeyboardInterrupt):
        error = traceback.format_exc()
    return {
        "name": name,
        "violations": [each._asdict() for each in story.violations],
        "error": error,
        "story": story.text(details=details),
        "digest": story.digest,
        "reached": sorted(story.reached),
        "seconds": world.loop.now - began,
    }
