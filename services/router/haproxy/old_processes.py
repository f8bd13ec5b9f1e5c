"""Bound HAProxy's replaced processes. Each stays until its last connection ends, and needs memory until then."""

from __future__ import annotations

import asyncio
import logging
import os
import re
from collections.abc import Mapping
from pathlib import Path

from services.router.haproxy import runtime

log = logging.getLogger(__name__)

LOOK_SECONDS = 2.0
MANY = 50  # more are a problem that operators see
MOST = 150  # the answer to `show proc` must fit into 16 KB, and has 80 bytes for each
MEGABYTE = 1024 * 1024
_WORKER = re.compile(r"^(\d+)\s+worker\s+(\d+)\s", re.MULTILINE)  # with the number of reloads since its start
_OWN_MEMORY = re.compile(r"^(?:RssAnon|VmSwap):\s+(\d+) kB", re.MULTILINE)
_SESSION = re.compile(r"^(0x[0-9a-f]+): proto=tcp", re.MULTILINE)


class OldProcesses:
    """`count`, `used`: their last known number and bytes. `limit`: in bytes. `cut`: connections that were closed."""

    def __init__(self, master_socket: str, megabytes: int | None = None) -> None:
        self._socket = master_socket
        self._sizes: dict[int, int] = {}  # process id -> bytes, the newest first
        machine = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
        self.limit = machine // 3 if megabytes is None else megabytes * MEGABYTE
        self.count = self.used = self.cut = 0

    async def run(self) -> None:
        """Keep the numbers current and within the limit, until cancelled."""
        while True:
            try:
                self.note(await runtime.once(self._socket, "show proc"))
                for pid in beyond(self._sizes, self.limit):
                    await self._end(pid)
            except runtime.RuntimeSocketError as error:  # the controller reports an HAProxy that is away
                log.debug("old processes are not counted: %s", error)
            await asyncio.sleep(LOOK_SECONDS)

    def note(self, listing: str) -> None:
        """Read the answer to `show proc`. During a reload it is empty."""
        if listing:
            found = sorted(_WORKER.findall(listing.partition("# old workers")[2]), key=lambda row: int(row[1]))
            self._sizes = {int(pid): _memory(pid) for pid, _ in found}
            self.count, self.used = len(self._sizes), sum(self._sizes.values())

    def problems(self) -> list[str]:
        """Return what operators should know."""
        text = (
            f"{self.count} replaced processes of HAProxy still hold connections, and use {self.used // MEGABYTE} MB. "
            f"Above {MOST} processes or {self.limit // MEGABYTE} MB (old_processes_megabytes), the oldest are ended"
        )
        return [text] if self.count > MANY or self.used > self.limit * 0.8 else []

    async def _end(self, pid: int) -> None:
        """Close the connections of a process, so that it ends. The router's user may not send it a signal."""
        cut = 0
        for session in _SESSION.findall(await runtime.once(self._socket, f"@!{pid} show sess")):
            answer = await runtime.once(self._socket, f"@!{pid} shutdown session {session}")
            cut += not answer.strip()  # otherwise, it has ended meanwhile
        if cut:
            self.cut += cut
            log.warning("closed %d connections of process %d: %s", cut, pid, *self.problems())


async def workers(master_socket: str) -> set[int]:
    """Return the ids of the present process and all replaced ones. Without an answer, as in a reload, it is empty."""
    try:
        return {int(pid) for pid, _ in _WORKER.findall(await runtime.once(master_socket, "show proc", 1.0))}
    except runtime.RuntimeSocketError as error:  # the controller reports an HAProxy that is away
        log.debug("processes are not listed: %s", error)
        return set()


def beyond(sizes: Mapping[int, int], limit: int) -> list[int]:
    """Return the oldest processes, without which the others fit. `sizes` begins with the newest.

    That one always stays: it finishes the ordinary requests that ran during the last reload.
    """
    kept, used = dict(sizes), sum(sizes.values())
    found = []
    while len(kept) > MOST or (used > limit and len(kept) > 1):
        pid, size = kept.popitem()
        found.append(pid)
        used -= size
    return found


def _memory(pid: str) -> int:
    """Return the bytes that the end of a process frees."""
    try:
        status = Path("/proc", pid, "status").read_text()
    except (FileNotFoundError, ProcessLookupError):  # it has just ended
        return 0
    return 1024 * sum(map(int, _OWN_MEMORY.findall(status)))
