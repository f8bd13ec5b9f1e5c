"""Run the parts of `make check` or `make test`, and print how long each took.

A part is a target of the Makefile. Lanes run at the same time, the parts of a lane one after another.
When a part ends, its last line is printed. The whole output of failed parts comes at the end, where CI systems that
shorten a log keep it. Follow a running part in build/tests/<part>.log. Its standard error is shown at once.
"""

from __future__ import annotations

import argparse
import os
import re
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from threading import Lock
from typing import NamedTuple

import times

CHECKOUT = Path(__file__).resolve().parent.parent
LOGS = CHECKOUT / "build" / "tests"

OK, FAILED, SKIPPED, NOT_RUN = "ok", "FAILED", "SKIPPED tests", "not run"

Lane = tuple[str, ...]


class Result(NamedTuple):
    """The result of a part."""

    part: str
    seconds: float = 0
    verdict: str = NOT_RUN


class Stage(NamedTuple):
    """Lanes that run at the same time, `workers` of them at once, in this order.

    `sets_up`: the first part creates a cluster, and has all processors until its first test has a result.
    """

    lanes: tuple[Lane, ...]
    workers: int
    sets_up: bool = False


UNITS: tuple[Lane, ...] = (
    ("unit-bootstrap",),
    ("unit-scheduler",),
    ("unit-services",),
    ("unit-salt",),
    ("unit-artifacts",),
)
CHECK: tuple[Lane, ...] = (*UNITS, ("lint",), ("states",), ("releases",))
# Long lanes first, so that all workers end at about the same time. Tests of services often wait, so there are more
# workers than processors. Two clusters at once are too slow for the limits of their services.
FIRST: tuple[Lane, ...] = (("e2e-installed",), ("machines",), ("e2e-others", "programs"), *UNITS, ("releases",))
SERVICES: tuple[Lane, ...] = (
    ("services-others",),
    ("services-console",),
    ("services-backup",),
    ("services-router",),
    ("services-logs",),
    ("services-agents",),
    ("services-scheduler",),
)
# The many processes of `local` leave another lane a sixth of a processor, so only parts without time limits join it.
WITH_LOCAL: tuple[Lane, ...] = (("e2e-local",), ("lint", "states", "site"))
BASICS = Stage((("basic-programs",),), 1)
STAGES = {
    "check": (BASICS, Stage(CHECK, 4)),
    "test": (BASICS, Stage(FIRST, 3), Stage((*SERVICES, ("simulation",)), 3), Stage(WITH_LOCAL, 2, sets_up=True)),
}

_printing = Lock()


def make(part: str, before: Sequence[str], checkout: Path, log: Path) -> int:
    """Run the targets and record their times. Return the exit status."""
    file, began = log.with_suffix(".times"), times.counters()
    file.write_bytes(b"")
    command = ["make", "--no-print-directory", "--jobs=1", "--no-keep-going", *before, part]
    env = os.environ | {times.VARIABLE: str(file)}
    with (
        log.open("wb") as output,
        subprocess.Popen(command, cwd=checkout, env=env, stdin=subprocess.DEVNULL, stdout=output) as process,
    ):
        _, status, usage = os.wait4(process.pid, 0)  # the time of all children would include other lanes
        process.returncode = os.waitstatus_to_exitcode(status)
    times.record(file, part, times.WHOLE, times.since(began, own=usage.ru_utime + usage.ru_stime))
    return process.returncode


def verdict(status: int, output: str) -> str:
    """Judge a part by its exit status and pytest's summary."""
    if status:
        return FAILED
    plain = re.sub(r"\x1b\[[\d;]*m", "", output)
    return SKIPPED if re.search(r"\b\d+ (skipped|xfailed)\b.* in [\d.]+s", plain) else OK


def run_part(part: str, before: Sequence[str] = (), checkout: Path | None = None) -> Result:
    """Run one target of the Makefile after those of `before`, and print the output's last line."""
    log, began = LOGS / f"{part}.log", time.monotonic()
    status = make(part, before, checkout or CHECKOUT, log)
    text = log.read_text(errors="replace")
    with _printing:
        print(f"--- {part}: {text.splitlines()[-1] if text else 'no output'}", flush=True)
    return Result(part, time.monotonic() - began, verdict(status, text))


def run_lane(lane: Lane) -> list[Result]:
    """Run parts one after another, also after a failure."""
    return [run_part(part) for part in lane]


def run_stage(stage: Stage) -> list[Result]:
    """Run the lanes of a stage."""
    first, *others = stage.lanes
    log = LOGS / f"{first[0]}.log"
    log.write_bytes(b"")
    with ThreadPoolExecutor(stage.workers) as pool:
        leading = pool.submit(run_lane, first)
        while stage.sets_up and not leading.done() and b"%]" not in log.read_bytes():  # pytest's progress
            wait([leading], timeout=1)
        lanes = [leading, *(pool.submit(run_lane, lane) for lane in others)]
        return [result for lane in lanes for result in lane.result()]


def table(rows: Sequence[Result], seconds: float) -> str:
    """Return one line per part, and one for the time of all."""

    def line(row: Result) -> str:
        wall = f"{row.seconds:.0f} s" if row.seconds else ""
        return f"{row.part:<30}{wall:>8}  {row.verdict}"

    return "\n".join(map(line, [*rows, Result("together", seconds, "")]))


def report(rows: Sequence[Result], seconds: float) -> None:
    """Print the output of failed parts, and then the table."""
    for part in (row.part for row in rows if row.verdict == FAILED):
        print(f"\n--- {part} FAILED\n{(LOGS / f'{part}.log').read_text(errors='replace')}")
    print(f"\n{table(rows, seconds)}", flush=True)


def run_stages(stages: Sequence[Stage]) -> int:
    """Run all stages, so that one run shows all failures. Return the exit status."""
    began = time.monotonic()
    rows = [result for stage in stages for result in run_stage(stage)]
    report(rows, time.monotonic() - began)
    return int(any(row.verdict == FAILED for row in rows))


def main(argv: Sequence[str]) -> int:
    """Run a suite. Return 0 if no part has failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("suite", choices=STAGES)
    suite = parser.parse_args(argv).suite
    LOGS.mkdir(parents=True, exist_ok=True)
    return run_stages(STAGES[suite])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
