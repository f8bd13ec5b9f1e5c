"""Get the expiring login of a registry from its credential helper, with the program that agents use for pulls."""

from __future__ import annotations

import asyncio
import logging
from asyncio.subprocess import PIPE

import orjson

from services.console.platform.shared import Shared

log = logging.getLogger(__name__)

_PROGRAM = "/usr/lib/utopia/docker-credential-utopia"  # salt/docker/files/credential_helper.py; it has a time limit
_recent = Shared(60.0)  # helpers do not report when a login ends


class HelperError(ValueError):
    """The helper gave no login. The log has the reason."""


async def login(file: str, host: str) -> tuple[str, str]:
    """Return user and password for an entry of the file. Raise HelperError."""
    return await _recent.get((file, host), lambda: _get(file, host))


def forget(file: str, host: str) -> None:
    """Let the next request run the helper again."""
    _recent.drop((file, host))


async def _get(file: str, host: str) -> tuple[str, str]:
    try:
        process = await asyncio.create_subprocess_exec(
            _PROGRAM, "get", env={"UTOPIA_REGISTRIES": file}, stdin=PIPE, stdout=PIPE, stderr=PIPE
        )
        output, errors = await process.communicate(host.encode())
    except OSError as error:
        log.warning("cannot run %s: %s", _PROGRAM, error.strerror)
    else:
        if process.returncode == 0:
            answer = orjson.loads(output)
            return answer["Username"], answer["Secret"]
        log.warning("%s", errors.decode(errors="replace").strip())
    forget(file, host)
    raise HelperError("the registry's credential helper gives the console no login")
