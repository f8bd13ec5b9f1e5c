"""Start the world once, and play each story in a fork of this process.

So a story costs no imports and no start, and cannot depend on the stories before it.
"""

import asyncio
import json
import os
import signal
import traceback

from simulation import known, workload
from simulation.scenarios import SCENARIOS

STORY_SECONDS = 900  # simulated, for its commands
CPU_SECONDS = 60  # for one story; it only ends an endless loop


def outcome(world, name, *, details):
    """Return the result of a seed or scenario as a JSON document. `error`: the simulation itself has failed."""
    reading, writing = os.pipe()
    if not (child := os.fork()):
        try:
            with os.fdopen(writing, "w") as pipe:
                pipe.write(json.dumps(_play(world, name, details)))
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(0)
    os.close(writing)
    with os.fdopen(reading) as pipe:
        result = json.load(pipe)
    usage = os.wait4(child, 0)[2]
    return {**result, "cpu": usage.ru_utime + usage.ru_stime}


def _play(world, name, details):
    signal.signal(signal.SIGVTALRM, signal.default_int_handler)
    signal.setitimer(signal.ITIMER_VIRTUAL, CPU_SECONDS)
    story, began, error = world.story, world.loop.now, ""
    try:
        commands = workload.play(world, int(name)) if name.isdecimal() else SCENARIOS[name](world)
        world.loop.run(asyncio.wait_for(commands, STORY_SECONDS))
        world.loop.run(world.finish())
    except (Exception, KeyboardInterrupt):
        error = traceback.format_exc()
    return {
        "name": name,
        "violations": [{**each._asdict(), "known": known.cause(world, each)} for each in story.violations],
        "error": error,
        "story": story.text(details=details),
        "digest": story.digest,
        "reached": sorted(story.reached),
        "seconds": world.loop.now - began,
    }
