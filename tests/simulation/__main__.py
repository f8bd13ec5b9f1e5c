"""Play seeds and scenarios. The exit status is 1 if one has a violation."""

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
PROGRESS_STORIES = 100  # between two lines of progress


def main():
    parser = argparse.ArgumentParser(prog="tests/simulation", description=__doc__)
    parser.add_argument("stories", nargs="+", help="a seed, a range such as 0-199, or the name of a scenario")
    parser.add_argument(
        "--story", action="store_true", help="print each story; the default for a single one that fails"
    )
    parser.add_argument("--details", action="store_true", help="add all writes and the daemons' whole logs to stories")
    parser.add_argument("--reached", action="store_true", help="count the transitions, results and faults")
    parser.add_argument("--json", action="store_true", help="print one document for each story")
    parser.add_argument("-j", "--processes", type=_positive, default=1, metavar="N", help="play N stories at once")
    options = parser.parse_args()
    names = [name for word in options.stories for name in _names(word)]
    summary = _Summary(len(names))
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        for each in _outcomes(names, options):
            each["failed"] = bool(each["error"] or each["violations"])
            summary.add(each)
            if options.json:
                print(json.dumps(each), flush=True)
            elif options.story or (each["failed"] and len(names) == 1):
                print(f"== {each['name']}\n{each['story']}\n{each['error']}", flush=True)
            elif each["failed"]:
                print(f"FAILED {each['name']}: {_reason(each)}", flush=True)
    if not options.json:
        summary.show(reached=options.reached)
    return summary.failed > 0


def _positive(text):
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"expected a number from 1, found {text!r}")
    return int(text)


def _names(word):
    first, _, last = word.partition("-")
    return map(str, range(int(first), int(last or first) + 1)) if first.isdecimal() else [word]


def _outcomes(names, options):
    from simulation.runtime import determinism
    from simulation.runtime.loop import Loop

    determinism.install(loop := Loop())
    from simulation import runner
    from simulation.world import World

    world = World(loop)
    loop.run(world.start())
    return runner.outcomes(world, names, details=options.details, processes=options.processes)


def _reason(outcome):
    """Return the first cause of a failure in one line."""
    found = [f"{one['kind']}: {one['app']} {one['detail']}" for one in outcome["violations"]]
    return " ".join((found[0] if found else outcome["error"].splitlines()[-1]).split())


class _Summary:
    """Keeps only counts and names, because each story forks this process."""

    def __init__(self, total):
        self.failed = self._played = self._seconds = self._cpu = 0
        self._total, self._reached, self._found = total, Counter(), {}

    def add(self, each):
        self._played += 1
        self.failed += each["failed"]
        self._seconds += each["seconds"]
        self._cpu += each["cpu"]
        self._reached.update(each["reached"])
        kinds = {one["kind"] for one in each["violations"]}
        for kind in kinds | ({"ERROR"} if each["error"] else set()):
            self._found.setdefault(kind, []).append(each["name"])
        if self._played % PROGRESS_STORIES == 0 and self._played < self._total:
            print(f"{self._played} of {self._totals()}", file=sys.stderr, flush=True)

    def show(self, *, reached):
        for name, count in sorted(self._reached.items()) if reached else ():
            print(f"{count:5} {name}")
        for kind, names in sorted(self._found.items()):
            print(f"{len(names):5} {kind} ({' '.join(names[:10])})")
        print(self._totals())

    def _totals(self):
        cost = f"{self._seconds:.0f} simulated seconds in {self._cpu:.1f} s of CPU time"
        return f"{self._total} stories, {self.failed} failed, {cost}"


if __name__ == "__main__":
    if not (sys.flags.safe_path and FIXED.items() <= os.environ.items()):  # the product iterates over sets of strings
        os.execve(sys.executable, [sys.executable, "-P", "-m", "simulation", *sys.argv[1:]], os.environ | FIXED)
    status = main()
    sys.stdout.flush()
    os._exit(status)  # an orderly exit would unwind the daemons' tasks without a loop
