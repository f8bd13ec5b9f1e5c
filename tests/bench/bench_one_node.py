"""Measure a change of one setting on one agent against a full second run. The goal is at most half the time.

    python tests/bench/bench_one_node.py [--rounds 3]

It uses the running cluster `local` (or UTOPIA_E2E_ENV), and leaves it as it was. Each round has both runs, so that they
meet the same load. The change restarts the agent, and includes the checks of that node.
"""

from __future__ import annotations

import argparse
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from labs.lab import SPEC, Run, bootstrap, changed_copy, say

from bootstrap.topology import config

GOAL = 0.5


def other_delay(topology: dict[str, Any]) -> None:
    """Change a flag of the agents."""
    topology.setdefault("settings", {}).setdefault("mesos-agent", {}).setdefault("flags", {})["gc_delay"] = "3days"


def measured(name: str, env: str, *options: str, changes: bool) -> Run:
    """Run `bootstrap cluster`, and print its slow phases."""
    run = bootstrap("cluster", "--env", env, "--json", *options).expect()
    assert bool(run.document["changes"]) == changes, f"{name}: {run.document['changes']} changes"
    slow = (phase for phase in run.document["phases"] if phase["seconds"] >= 0.1)
    phases = ", ".join(f"{phase['name']} {phase['seconds']:.1f}" for phase in slow)
    say(f"{name}: {run.seconds:.1f} s ({phases})")
    return run


def main() -> int:
    """Print the times and their ratio. Return 1 if it misses the goal."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    rounds = parser.parse_args().rounds
    bootstrap("cluster", "--env", SPEC).expect()
    only = ("--node", config.load(SPEC).with_role("mesos-agent")[0].name)
    ratios = []
    with tempfile.TemporaryDirectory() as folder:
        changed = changed_copy(Path(folder), SPEC, other_delay)
        for _round in range(rounds):
            full = measured("second run", SPEC, changes=False)
            try:
                there = measured("one setting, one agent", changed, *only, changes=True)
            finally:
                back = measured("and back", SPEC, *only, changes=True)
            ratios.append((there.seconds + back.seconds) / 2 / full.seconds)
    ratio = statistics.median(ratios)
    say(f"one setting of one agent / second run: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}); goal {GOAL}")
    return int(ratio > GOAL)


if __name__ == "__main__":
    sys.exit(main())
