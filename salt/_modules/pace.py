"""Measure how slow this machine is, and how much of a wait counts against a time limit.

Limits are written for an ordinary machine. A machine is slow if its processor is, as under emulation, or if a quota
gives it less than one processor. Load is no slowness, so a spinning service extends no limit on an ordinary machine.

This file needs only Python's library: the operator's computer also runs it over SSH, before Salt is installed.
"""

import contextlib
import math
import os
import select
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

PROC, CGROUPS = Path("/proc"), Path("/sys/fs/cgroup")
STARTS = Path("/run/systemd/units")  # systemd writes a link for each start of a unit
MOST = 40  # no limit grows more, so every wait ends
REPORT_SECONDS = 3
_ROUNDS, _ORDINARY_SECONDS = 20_000, 0.003  # a piece of work, and its processor time on a small cloud machine
_TRIAL_SECONDS = 0.3  # of all trials. A busy hypervisor can slow several in a row
_CRASHES = 3  # a service may exit once or twice while those that it needs start
_CRASH_SECONDS = 10  # on an ordinary machine, a service that has run so long has recovered
_STILL_ORDINARY = 3  # processors differ that much
_MARGIN = 2  # limits assume two processors, and emulation slows the start of a process twice as much as Python
_is_ordinary = threading.Event()


def slowness() -> int:
    """Return the factor for time limits: 1 on an ordinary machine, and at most MOST.

    CLI Example: salt '*' pace.slowness
    """
    factor = _processor() / _quota()[0]
    return 1 if factor <= 1 else min(MOST, math.ceil(_MARGIN * factor))


def clock() -> Callable[[], float]:
    """Return a function to use in place of `time.monotonic` for a time limit.

    On a slow machine, a second of work counts as 1/slowness. An idle second counts in full: that is how a hang looks.
    """
    factor = slowness()
    if factor == 1:
        return time.monotonic
    counted = then = time.monotonic()
    worked = _worked()

    def now() -> float:
        nonlocal counted, then, worked
        passed = time.monotonic() - then
        if passed >= 1:  # a quota is handed out in bursts
            work = _worked() - worked
            counted += passed - min(max(work, 0), passed) * (1 - 1 / factor)
            then, worked = then + passed, worked + work
        return counted

    return now


def _processor() -> float:
    """Return how many times slower than usual the processor is. The best trial counts."""
    if _is_ordinary.is_set():  # each probe of a job asks again
        return 1
    best, spent = math.inf, 0.0
    while spent < _TRIAL_SECONDS:
        begun = time.thread_time()
        sum(len(str(number)) for number in range(_ROUNDS))
        seconds = time.thread_time() - begun
        best, spent = min(best, seconds / _ORDINARY_SECONDS), spent + seconds
        if best <= _STILL_ORDINARY:
            _is_ordinary.set()
            return 1
    return best


def _quota() -> tuple[float, Path | None]:
    """Return the machine's share of one processor, and the control group that limits it, or None."""
    share, limiting = 1.0, None
    for group in _groups():
        with contextlib.suppress(OSError, ValueError):  # no such controller, or the quota is "max"
            names = ["cpu.max"] if (group / "cpu.max").exists() else ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
            quota, period = (int(word) for name in names for word in (group / name).read_bytes().split())
            if 0 < quota / period < share:
                share, limiting = quota / period, group
    return share, limiting


def _groups() -> Iterator[Path]:
    """Yield the control groups around process 1. The quota of a single service is not the machine's."""
    try:
        lines = (PROC / "1/cgroup").read_text(encoding="utf-8").splitlines()
    except OSError:  # hidden from this user
        lines = ["0::/"]
    for line in lines:
        _, controllers, path = line.split(":", 2)
        if not controllers or "cpu" in controllers.split(","):
            own = Path(path.lstrip("/"))
            yield from (CGROUPS / controllers / group for group in (own, *own.parents))


def _worked() -> float:
    """Return a counter of seconds. It grows by 1 each second while the machine uses its quota, or one processor."""
    share, group = _quota()
    if group is None:
        user, nice, system, _, _, *interrupts_and_stolen = map(int, (PROC / "stat").read_bytes().split()[1:9])
        return (user + nice + system + sum(interrupts_and_stolen)) / os.sysconf("SC_CLK_TCK")
    counters = dict(line.split() for line in (group / "cpu.stat").read_text(encoding="utf-8").splitlines())
    if "usage_usec" in counters:
        return int(counters["usage_usec"]) / 1e6 / share
    return int(counters["nr_throttled"]) * int((group / "cpu.cfs_period_us").read_bytes()) / 1e6  # cgroup v1


def _crashing(starts: dict[str, Path]) -> str:
    """Return a service that systemd has restarted yet again, or "". `starts` keeps the last start of each service."""
    found = ""
    for link in STARTS.glob("invocation:*.service"):
        unit = link.name.partition(":")[2]
        with contextlib.suppress(OSError):  # it has just stopped
            before, starts[unit] = starts.get(unit), link.readlink()
            if before not in (None, starts[unit]):
                shown = subprocess.run(["systemctl", "show", "-PNRestarts", unit], capture_output=True, check=False)
                found = unit if int(shown.stdout.strip() or 0) >= _CRASHES else found
    return found


def _report() -> None:
    """Write lines while the machine is slow: the slowness, the speed of `clock`, and a service that keeps crashing.

    Crashes keep a machine busy, but are no progress. So the speed is 1 then.
    """
    starts, speed, unit, recovered = dict[str, Path](), 1.0, "", 0.0
    while (factor := slowness()) > 1:
        now = clock()
        for _ in range(40):
            if crashed := _crashing(starts):
                unit, recovered = crashed, time.monotonic() + _CRASH_SECONDS * factor
            state = f"1 {unit}" if time.monotonic() < recovered else f"{speed:.4f}"
            os.write(1, f"{factor} {state}\n".encode())
            begun, counted = time.monotonic(), now()
            if select.select([0], [], [], REPORT_SECONDS)[0]:  # the input has ended, so the reader is gone
                return
            speed = (now() - counted) / (time.monotonic() - begun)
    os.write(1, b"1 1\n")


if __name__ == "__main__":
    _report()
