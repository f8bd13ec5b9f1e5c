"""Run the long parts outside the gate in turn, and record each result in rota.tsv.

Failed parts come first, then those whose last pass is the oldest. A part starts only if its minutes still fit.
"""

from __future__ import annotations

import argparse
import math
import sys
import time
from collections.abc import Sequence
from typing import NamedTuple

import parts
import run
import sitting

from utopia_lib.base import atomic

PARTS = [*parts.named("nightly"), "nightly-guests"]  # the tests of `guest`, with each Debian release
_NONE = "-"


class Row(NamedTuple):
    """`passed` and `minutes` are those of the last pass. `failed`: the commit on which the part has failed since."""

    part: str
    passed: str = ""
    minutes: str = ""
    failed: str = ""

    @property
    def seconds(self) -> int:
        return 60 * int(self.minutes or parts.MINUTES)


def read() -> list[Row]:
    """Return the row of each part. A new part has an empty one."""
    file, rows = run.CHECKOUT / sitting.ROTA, {}
    for number, line in enumerate(file.read_text().splitlines()[1:], 2):
        words = ["" if word == _NONE else word for word in line.split()]
        if len(words) == len(Row._fields) and words[0] not in rows and (words[2] or "0").isdecimal():
            rows[words[0]] = Row(*words)
        elif words:
            raise SystemExit(f"{file}, line {number}: expected one row for each part, with {', '.join(Row._fields)}")
    return [rows.get(part, Row(part)) for part in PARTS]


def record(result: run.Result, commit: str) -> None:
    """Update the row of a part. A skip is no pass."""
    lines = ["\t".join(Row._fields)]
    for old in read():
        row = old
        if old.part == result.part and result.verdict == run.OK:
            row = Row(old.part, commit[:8], str(math.ceil(result.seconds / 60)))
        elif old.part == result.part and (result.verdict == run.FAILED or old.part not in parts.SUPPLIED):
            row = old._replace(failed=commit[:8])
        lines.append("\t".join(word or _NONE for word in row))
    atomic.write(run.CHECKOUT / sitting.ROTA, "\n".join(lines) + "\n", mode=0o644)


def in_turn(commit: str) -> list[Row]:
    """Return the parts that have not passed on this commit, and that need no supplied programs."""
    age = {each[:8]: number for number, each in enumerate(sitting.git("rev-list", commit).split())}
    due = [row for row in read() if row.part not in parts.SUPPLIED and (row.failed or row.passed != commit[:8])]
    return sorted(due, key=lambda row: (not row.failed, -age.get(row.passed, math.inf)))


def main(argv: Sequence[str]) -> int:
    """Run parts until the time is over. Return 0 if all of them have passed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=120, help="the time for all parts")
    parser.add_argument("--part", help="run this part, or all whose names start so, however long they take")
    parser.add_argument("--commit", help="test this commit instead of HEAD")
    args = parser.parse_args(argv)
    named = parts.named(args.part, PARTS) if args.part else []
    if args.part and not named:
        parser.error(f"no part of the rota is named {args.part}; choose from: {', '.join(PARTS)}")
    commit, began, results = sitting.commit(args.commit), time.monotonic(), []
    rows, seconds = (list(map(Row, named)), math.inf) if named else (in_turn(commit), 60 * args.minutes)
    if not rows:
        print(f"Each part has passed on {commit[:8]}")
        return 0
    if (least := min(row.seconds for row in rows)) > seconds:
        parser.error(f"no part fits into {args.minutes} minutes; the shortest takes {least // 60}")
    with sitting.clone_of(commit) as run_part:
        for row in rows:
            if row.seconds <= seconds - (time.monotonic() - began if results else 0):
                results.append(run_part(row.part))
                record(results[-1], commit)
    run.report(results, time.monotonic() - began)
    for each in results:
        if each.seconds > 60 * parts.MINUTES:
            print(f"{each.part} took over {parts.MINUTES} minutes: split it in tests/parts.py, unless it is one story")
    print(f"Keep the results: git commit {sitting.ROTA}")
    return int(any(each.verdict != run.OK for each in results))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
