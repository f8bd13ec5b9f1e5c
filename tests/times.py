"""Record where the time of parts and tests goes, and show the slowest. All values are seconds.

wall     from start to end
own      processor time of the tests, and of each child process at the moment when it ends
waiting  wall minus own, at least 0 in each test: for timers, servers, containers, or a free processor
machine  processor time of the whole machine: the only one with containers and daemons, but also with other lanes
idle     how long the average processor had no work: at most this is saved by shorter timers or another lane
"""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from resource import RUSAGE_CHILDREN, RUSAGE_SELF, getrusage
from time import monotonic
from typing import NamedTuple

import parts

FOLDER = Path(__file__).resolve().parent.parent / "build" / "tests"
VARIABLE = "UTOPIA_TEST_TIMES"  # the file in which run.py expects the rows of pytest
WHOLE = "part"  # the phase of a row that covers a whole part
_TICKS = os.sysconf("SC_CLK_TCK")
_STAT = "/proc/stat" if sys.platform == "linux" else None
_open = open  # tests replace it, and the methods of Path


class Times(NamedTuple):
    """The columns that are described above. Only Linux reports `machine` and `idle`."""

    wall: float
    own: float
    waiting: float
    machine: float
    idle: float


def processors(stat: str) -> tuple[float, float]:
    """Return `machine` and `idle` since the boot, from the text of /proc/stat."""
    total, *each = (line.split() for line in stat.splitlines() if line.startswith("cpu"))
    user, nice, system, idle, disks, interrupts, soft_interrupts = map(int, total[1:8])
    return (user + nice + system + interrupts + soft_interrupts) / _TICKS, (idle + disks) / _TICKS / len(each)


def counters() -> tuple[float, ...]:
    """Return a starting point for `since`."""
    own = sum(sum(getrusage(who)[:2]) for who in (RUSAGE_SELF, RUSAGE_CHILDREN))
    if not _STAT:
        return monotonic(), own, 0, 0
    with _open(_STAT) as stat:
        return monotonic(), own, *processors(stat.read())


def since(began: Sequence[float], own: float | None = None) -> Times:
    """Return the times since `began`. `own` replaces the time of this process and all its children."""
    wall, ours, machine, idle = (now - then for now, then in zip(counters(), began, strict=True))
    own = ours if own is None else own
    return Times(wall, own, max(0, wall - own), machine, idle)


def record(file: Path, name: str, phase: str, times: Times) -> None:
    """Add a row at once, so that an interrupted run keeps its rows."""
    row = {"name": name, "phase": phase} | {key: round(value, 4) for key, value in times._asdict().items()}
    with _open(file, "a") as rows:
        rows.write(json.dumps(row) + "\n")


@contextmanager
def recording(file: Path, name: str, phase: str) -> Iterator[None]:
    """Record the times of a block, also if it fails."""
    began = counters()
    try:
        yield
    finally:
        record(file, name, phase, since(began))


def _rows(file: Path) -> list[tuple[str, str, Times]]:
    try:
        lines = file.read_text().split("\n")[:-1]  # a running part may be within its last line
        rows = [(row.pop("name"), row.pop("phase"), Times(**row)) for row in map(json.loads, lines)]
    except (ValueError, KeyError, TypeError, AttributeError):
        print(f"{file} is damaged, and left out; run {file.stem} again", file=sys.stderr)
        return []
    if all(phase != WHOLE for _, phase, _ in rows):
        print(f"the times of {file.stem} are incomplete: it still runs, or was interrupted", file=sys.stderr)
    return rows


def slowest(files: Iterable[Path], count: int) -> str:
    """Return tables of all parts, and of the `count` slowest files and phases of tests."""
    tables: dict[str, dict[str, list[Times]]] = {title: defaultdict(list) for title in ("part", "file", "test")}
    for file in files:
        for name, phase, row in _rows(file):
            if phase == WHOLE:
                tables["part"][name].append(row)
            else:
                tables["file"][f"{name.partition('::')[0]} ({file.stem})"].append(row)
                tables["test"][f"{phase:<9}{name} ({file.stem})"].append(row)
    lines = []
    for title, table in tables.items():
        sums = sorted(([*map(sum, zip(*rows, strict=True))], name) for name, rows in table.items())[::-1]
        lines += ["", "".join(f"{column:>9}" for column in Times._fields) + f"  {title}"] if sums else []
        for values, name in sums if title == "part" else sums[:count]:
            lines.append("".join(f"{value:9.1f}" for value in values) + f"  {name}")
    return "\n".join(lines)


def main(argv: Sequence[str]) -> None:
    """Print the slowest of each part's last run."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--part", help="only this part, or all whose names start so")
    parser.add_argument("--count", type=int, default=25, help="how many files and tests")
    args = parser.parse_args(argv)
    if args.count < 0:
        parser.error("--count must be 0 or more")
    files = [file for file in FOLDER.glob("*.times") if not args.part or parts.named(args.part, [file.stem])]
    if not files:
        parser.error(f"{FOLDER} has no times of {args.part or 'any part'}; run tests first, such as `make check`")
    print(slowest(files, args.count), __doc__.partition("\n\n")[2], sep="\n\n", end="")


if __name__ == "__main__":
    main(sys.argv[1:])
