"""Run the parts of `make check`, `test`, `test-release` or `test-nightly`, and print how long each took.

A part is a target of the Makefile. Lanes run at the same time, the parts of a lane one after another.
When a part ends, its last line is printed. The whole output of failed parts comes at the end, where CI systems that
shorten a log keep it. Follow a running part in build/tests/<part>.log. Its standard error is shown at once.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from threading import Lock
from typing import NamedTuple

CHECKOUT = Path(__file__).resolve().parent.parent
LOGS = CHECKOUT / "build" / "tests"

Lane = tuple[str, ...]


class Stage(NamedTuple):
    """Lanes that run at the same time, `workers` of them at once, in this order.

    `sets_up`: the first part creates a cluster, and has all processors until its first test has a result.
    """

    lanes: tuple[Lane, ...]
    workers: int
    sets_up: bool = False


CHECK: tuple[Lane, ...] = (
    ("unit-bootstrap",),
    ("unit-scheduler",),
    ("unit-services",),
    ("lint",),
    ("unit-salt",),
    ("states",),
    ("releases",),
    ("unit-artifacts",),
)
# Long lanes first, so that all workers end at about the same time. Tests of services mostly wait, so there are more
# workers than processors. An idle cluster needs processor time too, so `local` starts after the parts that compute.
# Two clusters at once are too slow for the limits of their services.
BEFORE_LOCAL: tuple[Lane, ...] = (
    ("e2e-installed",),
    ("machines", "guest-disks"),
    ("e2e-others", "programs"),
    *CHECK,
    ("site",),
)
WITH_LOCAL: tuple[Lane, ...] = (
    ("e2e-local",),
    ("services-others",),
    ("services-console",),
    ("services-router",),
    ("services-agents",),
    ("services-scheduler",),
)
# A host with a kernel of its own joins the cluster `local` when no other test uses it. It needs all processors.
GUESTS: tuple[Lane, ...] = (("guest",),)
# `make test` leaves `local` running. It is used first and then removed, so that only one cluster runs at a time.
RELEASE: tuple[Lane, ...] = (("release-local", "destroy-local", "release-others"),)
NIGHTLY: tuple[Lane, ...] = (("nightly-services", "nightly-others", "nightly-local", "nightly-guests"),)
STAGES = {
    "check": (Stage(CHECK, 4),),
    "test": (Stage(BEFORE_LOCAL, 3), Stage(WITH_LOCAL, 3, sets_up=True), Stage(GUESTS, 1)),
    "test-release": (Stage(RELEASE, 1),),
    "test-nightly": (Stage(NIGHTLY, 1),),
}

_printing = Lock()


class Result(NamedTuple):
    """The result of a part."""

    part: str
    seconds: float
    status: int


def run_part(part: str) -> Result:
    """Run one target of the Makefile and print the last line of its output."""
    log = LOGS / f"{part}.log"
    began = time.monotonic()
    with log.open("wb") as output:
        command = ["make", "--no-print-directory", part]
        status = subprocess.run(command, cwd=CHECKOUT, stdin=subprocess.DEVNULL, stdout=output, check=False).returncode
    lines = log.read_text(errors="replace").splitlines()
    with _printing:
        print(f"--- {part}: {lines[-1] if lines else 'no output'}", flush=True)
    return Result(part, time.monotonic() - began, status)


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


def table(results: Sequence[Result], seconds: float) -> str:
    """Return one line per part, and their common wall time."""
    rows = [(result.part, result.seconds, "ok" if result.status == 0 else "FAILED") for result in results]
    return "\n".join(
        f"{part:<20}{wall:>6.0f} s  {verdict}" for part, wall, verdict in [*rows, ("together", seconds, "")]
    )


def main(stages: Sequence[Stage]) -> int:
    """Run all stages, so that one run shows all failures. Return the exit status."""
    LOGS.mkdir(parents=True, exist_ok=True)
    began = time.monotonic()
    results = [result for stage in stages for result in run_stage(stage)]
    failed = [result.part for result in results if result.status]
    for part in failed:
        print(f"\n--- {part} FAILED\n{(LOGS / f'{part}.log').read_text(errors='replace')}")
    print(f"\n{table(results, time.monotonic() - began)}", flush=True)
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main(STAGES[sys.argv[1]]))
