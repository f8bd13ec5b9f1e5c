"""Measure a change of one setting on one agent against a full second run. The goal is at most half the time.

    python tests/bench/bench_one_node.py [--rounds 3] [--edge]

It uses the running cluster `local` (or UTOPIA_E2E_ENV), and leaves it as it was. Each round has both runs, so that they
meet the same load. The change restarts the agent, and includes the checks of that node.

--edge times `diff` and `cluster` for one setting of the edge, against the same commands with `--all`. The goals are
0.33 and 0.5 of release 0.6.0, which would need a cluster of its own. Its full runs are faster than those of this
checkout, so the ratios against it are worse than the printed ones.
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

from bootstrap.base.errors import ExitStatus
from bootstrap.topology import config

GOAL = 0.5
EDGE_GOALS = {"diff": 0.33, "cluster": 0.5}


def other_delay(topology: dict[str, Any]) -> None:
    """Change a flag of the agents."""
    topology.setdefault("settings", {}).setdefault("mesos-agent", {}).setdefault("flags", {})["gc_delay"] = "3days"


def other_limit(topology: dict[str, Any]) -> None:
    """Change a setting of the edges."""
    topology.setdefault("settings", {}).setdefault("haproxy", {})["max_connections"] = 3900


def measured(name: str, env: str, *options: str, changes: bool) -> Run:
    """Run `bootstrap cluster`, and print its slow phases."""
    run = bootstrap("cluster", "--env", env, "--json", *options).expect()
    assert bool(run.document["changes"]) == changes, f"{name}: {run.document['changes']} changes"
    slow = (phase for phase in run.document["phases"] if phase["seconds"] >= 0.1)
    phases = ", ".join(f"{phase['name']} {phase['seconds']:.1f}" for phase in slow)
    say(f"{name}: {run.seconds:.1f} s ({phases})")
    return run


def previewed_and_applied(env: str, *options: str) -> dict[str, float]:
    """Return the seconds of both commands for the one setting in which `env` differs from the cluster."""
    diff = bootstrap("diff", "--env", env, *options).expect(ExitStatus.DRIFT)
    say(f"{' '.join(('diff', *options))}: {diff.seconds:.1f} s")
    run = measured(" ".join(("cluster", *options)), env, *options, changes=True)
    assert bool(run.document["untouched"]) != bool(options), run.document["untouched"]
    return {"diff": diff.seconds, "cluster": run.seconds}


def edge(rounds: int) -> int:
    """Print the ratios for one setting of the edge. Return 1 if one misses its goal."""
    default: list[dict[str, float]] = []
    full: list[dict[str, float]] = []
    with tempfile.TemporaryDirectory() as folder:
        changed = changed_copy(Path(folder), SPEC, other_limit)
        for number in range(rounds):
            sides = [(default, []), (full, ["--all"])][:: -1 if number % 2 else 1]
            for (results, options), env in zip(sides, (changed, SPEC), strict=True):
                results.append(previewed_and_applied(env, *options))
    missed = False
    for command, goal in EDGE_GOALS.items():
        ours, whole = (statistics.median(each[command] for each in side) for side in (default, full))
        say(f"{command}: {ours:.1f} s, {ours / whole:.2f} of --all in this checkout, not of 0.6.0; goal {goal}")
        missed |= ours / whole > goal
    return int(missed)


def main() -> int:
    """Print the times and their ratio. Return 1 if it misses the goal."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--edge", action="store_true")
    args = parser.parse_args()
    bootstrap("cluster", "--env", SPEC).expect()
    if args.edge:
        return edge(args.rounds)
    only = ("--node", config.load(SPEC).with_role("mesos-agent")[0].name)
    ratios = []
    with tempfile.TemporaryDirectory() as folder:
        changed = changed_copy(Path(folder), SPEC, other_delay)
        for _round in range(args.rounds):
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
