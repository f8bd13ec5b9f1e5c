"""Reserve ports for servers of tests: each one once, and none that the kernel uses for outgoing connections."""

from __future__ import annotations

import fcntl
import os
import random
import socket
import tempfile
from pathlib import Path

_RANGE = range(20000, 30000)  # below the ephemeral ports of Linux (32768) and what agents offer (31000)
_LOCKS = Path(tempfile.gettempdir()) / f"utopia-test-ports-{os.getuid()}.lock"  # a byte for each port
_given: set[int] = set()
_file: list[int] = []  # the descriptor of the open file. Closing any other one would give up all locks


def free_port() -> int:
    """Return a TCP port that no process listens on and that no other test process was given."""
    for port in random.sample(_RANGE, len(_RANGE)):
        if port in _given or not _reserve(port):
            continue
        try:
            socket.create_server(("", port)).close()  # all addresses: HAProxy listens on all of them
        except OSError:
            continue
        return port
    raise AssertionError(f"no free port from {_RANGE.start} to {_RANGE.stop}")


def listens(port: int) -> bool:
    """Return whether a server accepts connections on loopback."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def _reserve(port: int) -> bool:
    """Lock the port's byte until this process exits. Child processes do not inherit the lock."""
    if not _file:
        _file.append(os.open(_LOCKS, os.O_CREAT | os.O_RDWR | os.O_CLOEXEC | os.O_NOFOLLOW, 0o600))
    try:
        fcntl.lockf(_file[0], fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
    except (BlockingIOError, PermissionError):
        return False
    _given.add(port)
    return True
