"""End a task that uses too much disk space, or that wants too many processes.

Mesos itself cannot do this: it measures only the disk space of commands, and only if they have the resource `disk`.
"""

from __future__ import annotations

import fcntl
import glob
import os
import re
import stat
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from services.agent.executor.sent_limits import disk_limit
from services.agent.executor.task import Traces
from services.agent.executor.task_group import Excess
from services.agent.values import Json, log

PAUSE_SECONDS = 15.0  # between two measurements, as in Mesos
LARGEST_SHARE = 0.05  # of the time for measuring
LARGEST_OUTPUT = 100 << 20  # bytes of `stdout` and of `stderr` in the sandbox
OUTPUT = ("stdout", "stderr", ".log")  # in the sandbox; the executor limits these files
TOO_LARGE = "REASON_CONTAINER_LIMITATION_DISK"


class Watch:
    """Measures a running task until `stop`, and calls `exceeded` once if it uses too much."""

    def __init__(self, task: Json, traces: Traces, exceeded: Callable[[Excess], None]) -> None:
        self._disk = disk_limit(task)
        self._traces = traces
        self._exceeded = exceeded
        self._stopped = threading.Event()

    def start(self) -> None:
        """Start to measure in the background."""
        threading.Thread(target=self._run, name="limits", daemon=True).start()

    def stop(self) -> None:
        """Stop to measure."""
        self._stopped.set()

    def _run(self) -> None:
        pause = PAUSE_SECONDS
        while not self._stopped.wait(pause):
            began = time.monotonic()
            excess = self._measure()
            if excess is not None:
                self._exceeded(excess)
                return
            pause = max(PAUSE_SECONDS, (time.monotonic() - began) / LARGEST_SHARE)

    def _measure(self) -> Excess | None:
        shorten_output()
        excess = self._traces.group.too_many_processes()
        if excess is None and self._disk:
            used = disk_usage(self._traces.folders)
            if used > self._disk:
                message = f"Disk limit exceeded: the task may use {self._disk} MB, and its files use {used} MB"
                excess = Excess(message, TOO_LARGE)
        return excess


def disk_usage(folders: Sequence[Path], mounts: Path = Path("/proc/self/mountinfo")) -> int:
    """Return the disk space of all files in MB, without the task's output and without volumes in its sandbox.

    The sandbox is the first folder.
    """
    left_out = [folders[0] / name for name in OUTPUT]
    below = f"{folders[0]}/"
    for line in mounts.read_text().splitlines():
        place = line.split(" ", 5)[4]
        if "\\" in place:
            place = re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), place)
        if place.startswith(below):  # no Path for each: every task reads the mounts of all containers
            left_out.append(Path(place))
    command = ["/usr/bin/du", "--summarize", "--total", "--block-size=1M"]
    command += [f"--exclude={glob.escape(str(path))}" for path in left_out]
    # Its status is 1 if a file disappears meanwhile. The sum is right nevertheless.
    command += ["--", *map(str, folders)]
    done = subprocess.run(command, env={}, capture_output=True, text=True, check=False)  # without the task's variables
    if not done.stdout:
        log(f"the disk space cannot be measured: {done.stderr.strip()}")
        return 0
    return int(done.stdout.splitlines()[-1].split()[0])


def shorten_output(files: Sequence[int] = (1, 2)) -> None:
    """Empty `stdout` and `stderr` of the sandbox when they are too large. The log index has all lines."""
    for file in files:
        found = os.fstat(file)
        if stat.S_ISREG(found.st_mode) and found.st_size > LARGEST_OUTPUT:
            # All writers share this open file. So they go on at its new end, and not where they were.
            fcntl.fcntl(file, fcntl.F_SETFL, fcntl.fcntl(file, fcntl.F_GETFL) | os.O_APPEND)
            os.ftruncate(file, 0)
            log(f"the output was longer than {LARGEST_OUTPUT >> 20} MB, so its file starts again")
