"""Count HAProxy's replaced processes. Each stays until its last connection ends, and needs memory until then."""

from __future__ import annotations

import asyncio
import logging
import re

from services.router.haproxy import runtime

log = logging.getLogger(__name__)

LOOK_SECONDS = 2.0
MANY = 50  # more are a problem that operators see
_WORKER = re.compile(r"^\d+\s+worker\s", re.MULTILINE)


class OldProcesses:
    """`count` is the last known number."""

    def __init__(self, master_socket: str) -> None:
        self._socket = master_socket
        self.count = 0

    async def run(self) -> None:
        """Keep the number current, until cancelled."""
        while True:
            try:
                self.note(await runtime.once(self._socket, "show proc"))
            except runtime.RuntimeSocketError as error:  # the controller reports an HAProxy that is away
                log.debug("old processes are not counted: %s", error)
            await asyncio.sleep(LOOK_SECONDS)

    def note(self, listing: str) -> None:
        """Read the answer to `show proc`. During a reload it is empty."""
        if listing:
            self.count = len(_WORKER.findall(listing.partition("# old workers")[2]))

    def problems(self) -> list[str]:
        """Return what operators should know."""
        text = f"{self.count} replaced processes of HAProxy still hold connections; see the setting cut_old_connections"
        return [text] if self.count > MANY else []
