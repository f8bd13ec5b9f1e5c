"""Freeze, cut off and lose each of three hosts, and measure how soon the platform works again.

    python tests/bench/bench_three_hosts.py [OPTION OF PYTEST...]

The hosts are containers with bare Debian 13, and the faulty one has the database. Exit with 1 if a goal is missed.
"""

from __future__ import annotations

import sys

import story_figures


def main() -> int:
    """Measure and print."""
    has_passed, found = story_figures.run("production/test_three_hosts.py")
    from labs.three_hosts import GOALS  # pytest has put tests/ on the path

    print(f"\n{'seconds':32}" + "".join(f"{fault:>16}" for fault, _ in found) + f"{'goal':>7}")
    for row, goal in GOALS.items():
        cells = (f"{each[row]:.0f}" if row in each else "" for _, each in found)
        print(f"{row:32}" + "".join(f"{cell:>16}" for cell in cells) + f"{goal or '':>7}")
    return int(not has_passed or any(each[row] > goal for _, each in found for row, goal in GOALS.items() if goal))


if __name__ == "__main__":
    sys.exit(main())
