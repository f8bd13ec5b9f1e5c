"""Remove the container of a task when its log has been read.

This file is also a program, because it outlives the executor: executor/docker/log.py LOG COMMAND...
Executors of older releases call it after an upgrade, so its path and its arguments must stay.
"""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

PAUSE_SECONDS = 1.0
LONGEST_SECONDS = 60.0  # without a log shipper, or with a slow one: the disk of the host counts more
PROC = Path("/proc")


def main() -> None:
    """Wait until the log has been read, then run the command."""
    log, *command = sys.argv[1:]
    deadline = time.monotonic() + LONGEST_SECONDS
    while not is_read(Path(log)) and time.monotonic() < deadline:
        time.sleep(PAUSE_SECONDS)
    os.execvp(command[0], command)  # noqa: S606 - a list of arguments needs no shell


def is_read(log: Path, proc: Path = PROC) -> bool:
    """Return whether a process has the log open and has read all of it, or whether there is no log.

    Log shippers keep their files open. Their names of the file can differ, because they have a sandbox.
    """
    if not log.is_file():
        return True
    found = log.stat()
    for opened in proc.glob("[0-9]*/fd/*"):
        try:
            if os.path.samestat(opened.stat(), found) and _position(opened) >= found.st_size:
                return True
        except OSError:  # it has just been closed
            continue
    return False


def _position(opened: Path) -> int:
    """Return how far a process has read, or -1 if it only writes."""
    lines = (opened.parents[1] / "fdinfo" / opened.name).read_text().splitlines()
    fields = dict(line.split(":", 1) for line in lines if ":" in line)
    only_writes = int(fields["flags"], 8) & os.O_ACCMODE == os.O_WRONLY
    return -1 if only_writes else int(fields["pos"])


if __name__ == "__main__":
    main()
