"""Measure how long a PostgreSQL with a standby takes no writes in each fault, and what the standby costs.

    python tests/bench/bench_standby.py [OPTION OF PYTEST...]

It uses the cluster `local`. Exit with 1 if a row is lost or a goal is missed.
"""

from __future__ import annotations

import sys

import story_figures


def main() -> int:
    """Measure and print."""
    has_passed, found = story_figures.run("data/test_standby.py")
    from labs.standby import EVENTS  # pytest has put tests/ on the path

    print("", *(f"{title:16}{cost}" for title, cost in found if title not in EVENTS), sep="\n")
    print(f"\n{'event':34}{'runs':>5}{'rows lost':>11}{'no writes, at most':>20}{'goal':>7}")
    for title, event in EVENTS.items():
        if runs := [figures for name, figures in found if name == title]:
            lost, seconds = sum(each[0] for each in runs), max(each[1] for each in runs)
            print(f"{title:34}{len(runs):5}{lost:11}{seconds:18.1f} s{event.goal:5} s")
            has_passed &= seconds <= event.goal
    return int(not has_passed)


if __name__ == "__main__":
    sys.exit(main())
