"""Watch and stop the processes of a command in a container. Docker's API cannot stop them (moby/moby#35703)."""

from __future__ import annotations

import contextlib
import os
import signal
import time
from dataclasses import dataclass
from pathlib import Path

PROC = Path("/proc")
GRACE_SECONDS = 5.0
POLL_SECONDS = 0.05
_GENERATIONS = 10


@dataclass(frozen=True)
class Processes:
    """The command with this process id on the host, and what it has started. It leads a session of its own."""

    leader: int
    container: str

    def running(self) -> bool:
        """Return whether the command itself still runs."""
        return self._is_member(self.leader)

    def stop(self) -> None:
        """Hang up on all of them, and kill those that remain. A process that has left the session stays."""
        for number in (signal.SIGHUP, signal.SIGTERM, signal.SIGCONT):  # an interactive shell ignores SIGTERM
            self._send(number)
        end = time.monotonic() + GRACE_SECONDS
        while self._members() and time.monotonic() < end:
            time.sleep(POLL_SECONDS)
        self._kill_all()

    def kill(self) -> None:
        """Kill children before their parents, which then reap them.

        Orphans go to the container's first process. It may keep them as zombies, or take their end for a crash.
        """
        for _ in range(_GENERATIONS):
            if not (members := self._members()):
                return
            for pid in set(members) - set(map(_parent_of, members)):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            time.sleep(2 * POLL_SECONDS)  # a container at its CPU limit runs again within this time
        self._kill_all()

    def _kill_all(self) -> None:
        end = time.monotonic() + GRACE_SECONDS
        while self._send(signal.SIGKILL) and time.monotonic() < end:  # again, because they may fork meanwhile
            time.sleep(POLL_SECONDS)

    def _send(self, number: int) -> bool:
        """Send a signal, to the leader first: a script must not continue with its next line. Return False for none."""
        members = sorted(self._members(), key=lambda pid: pid != self.leader)
        for pid in members:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return bool(members)

    def _members(self) -> list[int]:
        return [int(each.name) for each in PROC.iterdir() if each.name.isdecimal() and self._is_member(int(each.name))]

    def _is_member(self, pid: int) -> bool:
        """Check the control group too: the kernel reuses ids, and a process of the host must never get a signal."""
        try:
            state, _parent, _group, session = (PROC / f"{pid}/stat").read_bytes().rpartition(b")")[2].split()[:4]
            if state == b"Z" or int(session) != self.leader:
                return False
            return self.container.encode() in (PROC / f"{pid}/cgroup").read_bytes()
        except (FileNotFoundError, ProcessLookupError):
            return False


def _parent_of(pid: int) -> int:
    try:
        return int((PROC / f"{pid}/stat").read_bytes().rpartition(b")")[2].split()[1])
    except (FileNotFoundError, ProcessLookupError):
        return 0
