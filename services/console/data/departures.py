"""Mark the folders that an application has left. A move does that at its end, but a dead host must learn it later."""

from __future__ import annotations

import logging

from services.console.data import agents
from services.console.data.transfer import Hosts
from services.console.platform.context import Console
from services.console.records import folders
from utopia_lib.service.slowness import stretched

log = logging.getLogger(__name__)

SECONDS = stretched(5.0)  # the former host may be dead


def path(host: str) -> str:
    """Return the request that marks a folder as left for this host."""
    return f"left/{host}"


async def catch_up(console: Console, app: str, host: str) -> bool:
    """Mark the folders of TEAM/NAME on its former hosts, and drop those from the record. Raise ConsoleError.

    Return whether none is left.
    """
    is_done = True
    for former in await folders.former_hosts(console.store, app, host):
        is_removed = former not in agents.access(console.settings, "the data folders")[0]
        if is_removed or await mark(console, app, former, host):
            await folders.forget(console.store, app, former)
        else:
            is_done = False
    return is_done


async def mark(console: Console, app: str, former: str, host: str) -> bool:
    """Mark the folder on `former` as left for `host`. Return whether it has confirmed that. Raise AwayError."""
    try:
        await Hosts(console.settings, app).ask("PUT", former, path(host), SECONDS)
    except agents.AgentError as error:
        log.info("%s: its former data folder is not marked: %s", app, error)
        return False
    return True
