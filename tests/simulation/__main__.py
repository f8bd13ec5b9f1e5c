"""Play seeds and scenarios. The exit status is 1 if one has a violation that no known fault explains."""

import argparse
import contextlib
import json
import os
import sys
import tempfile
from collections import Counter
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
FIXED = {"PYTHONHASHSEED": "0", "TZ": "UTC", "PYTHONPATH": f"{TESTS.parent}:{TESTS}"}


def main():
    parser = argparse.ArgumentParser(prog="tests/simulation", description=__doc__)
    parser.add_argument("stories", nargs="+", help="a seed, a range such as 0-199, or the name of a scenario")
    parser.add_argument("--story", action="store_true", help="print the story, also if it passes")
    parser.add_argument("--details", action="store_true", help="add all writes and the daemons' whole logs to stories")
    parser.add_argument("--reached", action="store_true", help="count the transitions, results and faults")
    parser.add_argument("--json", action="store_true", help="print one document for each story")
    options, played = parser.parse_args(), []
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        for each in _outcomes(options):
            each["failed"] = bool(each["error"]) or not all(one["known"] for one in each["violations"])
            if options.json:
                print(json.dumps(each), flush=True)
            elif options.story or each["failed"]:
                print(f"== {each['name']}\n{each['story']}\n{each['error']}", flush=True)
            played.append({**each, "story": ""})
    if not options.json:
        _summarize(played, reached=options.reached)
    return any(each["failed"] for each in played)


def _outcomes(options):
    from simulation.runtime import determinism
    from simulation.runtime.loop import Loop

    determinism.install(loop := Loop())
    from simulation import runner
    from simulation.world import World

    world = World(loop)
    loop.run(world.start())
    for word in options.stories:
        first, _, last = word.partition("-")
        for name in range(int(first), int(last or first) + 1) if first.isdecimal() else [word]:
            yield runner.outcome(world, str(name), details=options.details)


def _summarize(played, *, reached):
    found = {}
    for each in played:
        kinds = {f"known: {one['known']}" if one["known"] else f"NEW: {one['kind']}" for one in each["violations"]}
        for kind in kinds | ({"ERROR"} if each["error"] else set()):
            found.setdefault(kind, []).append(each["name"])
    for name, count in sorted(Counter(name for each in played if reached for name in each["reached"]).items()):
        print(f"{count:5} {name}")
    for kind, names in sorted(found.items()):
        print(f"{len(names):5} {kind} ({' '.join(names[:10])})")
    failed, seconds, cpu = (sum(each[key] for each in played) for key in ("failed", "seconds", "cpu"))
    print(f"{len(played)} stories, {failed} failed, {seconds:.0f} simulated seconds in {cpu:.1f} s of CPU time")


if __name__ == "__main__":
    if not (sys.flags.safe_path and FIXED.items() <= os.environ.items()):  # the product iterates over sets of strings
        os.execve(sys.executable, [sys.executable, "-P", "-m", "simulation", *sys.argv[1:]], os.environ | FIXED)
    status = main()
    sys.stdout.flush()
    os._exit(status)  # an orderly exit would unwind the daemons' tasks without a loop
