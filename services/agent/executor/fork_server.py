"""Fork programs from one process that has loaded them. So they start at once, and share most of their memory.

The client (src/fork-client.c) sends its standard streams. It gets one byte before the program starts, and one with the
exit status. Only the forked process reads a request, so nothing of one task reaches another. It outlives the server.
"""

from __future__ import annotations

import contextlib
import gc
import os
import select
import signal
import socket
import struct
import sys
import threading
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NoReturn

Leave = Callable[[int], NoReturn]  # ends the process with a status, from any thread

# After an upgrade of this package, of Python or of a library, new tasks must get the new code.
_CODE = (Path(__file__).parent, Path("/var/lib/dpkg/status"))
_PEER = struct.Struct("iII")  # process, user, group


def serve(program: Callable[[Leave], None]) -> None:
    """Run `program` for each client, until the agent ends. Standard input listens, and is named by the agent's pid."""
    loaded = _versions()
    listener = socket.socket(fileno=0)
    path = Path(listener.getsockname())
    agent = os.pidfd_open(int(path.name))
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel reaps them
    gc.freeze()  # a collection would write to the shared pages
    while agent not in select.select([0, agent], [], [])[0]:
        if _versions() != loaded:
            os.execv(sys.executable, sys.orig_argv)  # noqa: S606 - this program again; the client stays in the queue
        with listener.accept()[0] as client:
            if os.fork() == 0:
                listener.detach()  # the client's input replaces it
                os.close(agent)
                _run(program, client)
    path.unlink(missing_ok=True)


def _versions() -> list[int]:
    return [path.stat().st_ctime_ns for path in _CODE if path.exists()]


def _run(program: Callable[[Leave], None], client: socket.socket) -> NoReturn:
    try:
        _become(client)
        client.sendall(b"\0")
    except BaseException:
        traceback.print_exc()
        os._exit(1)  # the client runs the program itself
    status = 1
    try:
        threading.Thread(target=_end_with, args=(client,), name="client", daemon=True).start()
        program(partial(_leave, client))
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        _leave(client, status)


def _become(client: socket.socket) -> None:
    """Take the streams, folder, arguments and environment of the client."""
    pid, user, _ = _PEER.unpack(client.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _PEER.size))
    if user != os.geteuid():
        raise PermissionError(f"the fork server does not work for user {user}")
    os.setsid()
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    for number, stream in zip(range(3), socket.recv_fds(client, 1, 3)[1], strict=True):
        os.dup2(stream, number)
        os.close(stream)
    os.chdir(f"/proc/{pid}/cwd")
    sys.argv = _words(f"/proc/{pid}/cmdline")
    os.environ.clear()
    os.environ.update(each.partition("=")[::2] for each in _words(f"/proc/{pid}/environ") if each.find("=") > 0)
    time.tzset()


def _words(path: str) -> list[str]:
    return os.fsdecode(Path(path).read_bytes()).split("\0")[:-1]


def _end_with(client: socket.socket) -> None:
    try:
        client.recv(1)
    finally:
        os._exit(1)


def _leave(client: socket.socket, status: int) -> NoReturn:
    with contextlib.suppress(OSError):  # the client has been killed
        client.send(bytes([status & 0xFF]))
    os._exit(status)
