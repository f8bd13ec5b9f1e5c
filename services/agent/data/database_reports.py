"""Read what databases report about their health, and the free space of their disks.

A caller cannot choose the command, so this also works where `utopia exec` is switched off.
"""

from __future__ import annotations

import os
import select
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from services.agent.data import folders
from services.agent.exec import docker
from services.agent.exec.request import RefusedError, Request
from services.agent.values import Json

PATH = "/v1/databases"
_COMMAND = ["sh", "-c", "test ! -e $0 || exec cat $0", "/dev/shm/database-health"]  # noqa: S108 - in the container
_MOST_BYTES, _SECONDS, _AT_ONCE = 1 << 16, 3.0, 8


def read(root: Path, docker_socket: str, wanted: Sequence[str]) -> Json:
    """Return {"now", "free", "report" or "error"} for each TEAM/NAME:TASK. The image of 0.4.0 has an empty report."""

    def one(name: str) -> Json:
        app, _, task = name.partition(":")
        found: Json = {}
        try:
            if (folder := folders.named(root, app)) and folder.path in folder.parts():
                disk = os.statvfs(folder.path)
                found["free"] = disk.f_bavail * disk.f_frsize
            found["report"] = _output(docker.start(docker_socket, Request(f"/{app}", task, _COMMAND, "", 0, 0)))
        except (OSError, RefusedError) as error:
            found["error"] = str(error)
        return found | {"now": time.time()}

    with ThreadPoolExecutor(_AT_ONCE) as pool:
        return dict(zip(wanted, pool.map(one, wanted), strict=True))


def _output(command: docker.Command) -> str:
    end = time.monotonic() + _SECONDS
    with command.stream:
        while not command.output_ended and len(command.buffered) <= _MOST_BYTES and time.monotonic() < end:
            if select.select([command.stream], [], [], 0.2)[0]:
                command.read()
        if not command.output_ended or len(command.buffered) > _MOST_BYTES:
            command.processes.stop()
            raise OSError("its report is too long or too slow")
        output = b"".join(iter(lambda: command.take(_MOST_BYTES)[1], b""))
        if not output and command.exit_status():
            raise OSError("its report cannot be read")
    return output.decode(errors="replace")
