"""Find the hosts that do not answer on the network. Only a node with Prometheus asks.

A failed scrape cannot show that. The kernel of a live host accepts or refuses a connection, however busy it is.
A frozen host may still accept them. It counts as silent if neither its exporter nor its SSH server then sends a byte.
"""

from __future__ import annotations

import asyncio
import errno
import json
from pathlib import Path

from services.exporter.metrics import Metrics
from utopia_lib.service.settings import address

SECONDS = 3.5  # TCP repeats its first packet twice in this time
_ANSWER_SECONDS, _CONNECT_SECONDS = 2.0, 0.4  # all waits for one host fit into the 8 s of a source
_SSH_PORT = 22
_AT_ONCE = 500  # the unit may open 1024 files
_NO_ROUTE = (errno.EHOSTUNREACH, errno.EHOSTDOWN, errno.ENETUNREACH, errno.ENETDOWN)
_TEXT = "1 for each host that is dead, hangs or is cut off. `stopped`: the roles that only it has"


async def collect(metrics: Metrics, listing: str) -> None:
    """Try each host of the file `listing`. Prometheus's state writes it, so a new node restarts no exporter."""
    try:
        hosts = json.loads(Path(listing).read_bytes())
    except FileNotFoundError:
        return  # a setup reaches Prometheus after the exporters
    places = asyncio.Semaphore(_AT_ONCE)

    async def ask(name: str) -> None:
        async with places:
            if await _is_silent(*address(hosts[name]["address"])):
                labels = {key: ", ".join(hosts[name][key]) for key in ("roles", "stopped")}
                metrics.gauge("utopia_host_silent", _TEXT, 1, {"host": name, **labels})

    await asyncio.gather(*map(ask, hosts))


async def _is_silent(host: str, port: int) -> bool:
    try:
        async with asyncio.timeout(SECONDS):
            reader, writer = await asyncio.open_connection(host, port)
    except (ConnectionRefusedError, ConnectionResetError):
        return False
    except OSError as error:
        if isinstance(error, TimeoutError) or error.errno in _NO_ROUTE:
            return True
        raise
    writer.write(b"GET / HTTP/1.0\r\n\r\n")  # no TLS, so a living exporter just closes the connection
    if not await _hangs(reader, writer):
        return False
    try:
        async with asyncio.timeout(_CONNECT_SECONDS):
            ssh = await asyncio.open_connection(host, _SSH_PORT)
    except OSError:
        return False  # SSH has another port, or a firewall. One program that hangs proves nothing about its host
    return await _hangs(*ssh)


async def _hangs(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> bool:
    try:
        async with asyncio.timeout(_ANSWER_SECONDS):
            await reader.read(1)
    except OSError as error:
        return isinstance(error, TimeoutError)
    finally:
        writer.close()
    return False
