"""Choose the node that makes a connection: the target itself, or else a neighbour."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

from bootstrap.base.errors import UnreachableError
from bootstrap.ssh.tunnel.errors import NoWayError
from bootstrap.topology.model import Machine

if TYPE_CHECKING:
    from bootstrap.ssh.tunnel.link import Link
    from bootstrap.ssh.tunnel.links import Links

_NEIGHBOUR_SECONDS = 3.0  # at most, for a connection within the nodes' network


@dataclass(frozen=True, slots=True)
class Host:
    """A node with its own address. `find` returns its SSH access as it is now, or raises OperatorError."""

    name: str
    address: str
    find: Callable[[], Machine]


@dataclass(frozen=True, slots=True)
class Way:
    """How to reach an address. The edges' common address has no `own` host.

    `one_of_many`: the environment is too large for a login at each node, just to see whether it answers.
    """

    own: Host | None
    neighbours: Sequence[Host]
    one_of_many: bool = False


async def connect(links: Links, way: Way, target: tuple[str, int], seconds: float, *, survey: bool) -> socket.socket:
    """Return a connection. Only the node itself can say that its service fails: a filter may stop a neighbour."""
    if way.own is None:
        return await _from(links, await _first(links, way.neighbours), target, seconds)
    if survey and way.one_of_many and not links.has(way.own.address):
        if found := await _from_neighbour(links, way, target, seconds / 2):
            return found
        if links.is_busy:
            raise NoWayError(UnreachableError("it answers no neighbour, and too many nodes need a login of their own"))
        return await _from(links, way.own, target, seconds)
    try:
        return await _from(links, way.own, target, seconds)
    except NoWayError:
        if found := await _from_neighbour(links, way, target, seconds / 2):
            return found
        raise


async def link(links: Links, host: Host) -> Link:
    """Return the link to a host. Raise NoWayError."""
    return await links.to(host.address, host.name, host.find)


async def log_in(links: Links, hosts: Sequence[Host]) -> None:
    """Open links at the same time. `links` keeps the failures."""

    async def one(host: Host) -> None:
        with suppress(NoWayError):
            await link(links, host)

    await asyncio.gather(*map(one, hosts))


async def _from(links: Links, host: Host, target: tuple[str, int], seconds: float) -> socket.socket:
    first = await link(links, host)
    try:
        return await first.connect(*target, seconds)
    except NoWayError:
        if first.is_open:
            raise
    return await (await link(links, host)).connect(*target, seconds)  # nothing was sent to the service yet


async def _from_neighbour(links: Links, way: Way, target: tuple[str, int], seconds: float) -> socket.socket | None:
    others = [host for host in way.neighbours if host is not way.own]
    while others:
        others.remove(host := await _first(links, others))
        try:
            return await _from(links, host, target, min(seconds, _NEIGHBOUR_SECONDS))
        except ConnectionRefusedError:
            continue  # the port may be open to a neighbour with other roles
        except OSError:
            break
    return None


async def _first(links: Links, hosts: Sequence[Host]) -> Host:
    """Return the first host whose link works, or else the first of all."""

    def working() -> Host | None:
        return next((host for host in hosts if links.has(host.address) and not links.trouble(host.address)), None)

    if working() is None:
        await log_in(links, hosts)
    return working() or hosts[0]
