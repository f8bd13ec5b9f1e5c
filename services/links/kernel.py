"""Change and read the kernel's state with nft, conntrack and ip. All functions raise OSError."""

from __future__ import annotations

import asyncio
import re
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from services.links import sets, table
from utopia_lib.messages.links import NETWORK
from utopia_lib.service.slowness import stretched

_SECONDS = stretched(60)
_CALL = re.compile(r"(?:([0-9a-f:]{17}) \. )?([0-9.]+) \. (6|17) \. (\d+) [^,}]*?packets (\d+)")
_FLOW = re.compile(r"src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+)")
_BRIDGES = Path("/proc/sys/net/bridge")


class Call(NamedTuple):
    """What the rules record. `caller` is empty for a task without a container."""

    caller: str
    address: str
    protocol: str
    port: int


class Flow(NamedTuple):
    """Datagrams from a container to the address of a name, and where they lead."""

    source: str
    address: str
    port: int
    endpoint: tuple[str, int]


class Connection(NamedTuple):
    """The same for TCP."""

    source: str
    source_port: int
    address: str
    port: int
    endpoint: tuple[str, int]


async def load(transaction: str) -> None:
    """Put all of it in force, or nothing."""
    await _run("nft", "-f", "-", stdin=transaction)


async def recorded() -> dict[Call, int]:
    """Return the number of attempts of each refused call. The kernel forgets one after a minute without any."""
    filled = [name for name in table.RECORDS if not sets.is_empty(name)]
    listed = [await _run("nft", "--numeric", f"list set {table.NAME} {name}") for name in filled]
    return {
        Call(caller, address, "tcp" if protocol == "6" else "udp", int(port)): int(count)
        for caller, address, protocol, port, count in _CALL.findall("".join(listed))
    }


async def filter_bridge(bridge: str) -> None:
    """Make packets between containers pass the rules, also if the host's owner has switched that off for bridges."""
    switches = [_BRIDGES / f"bridge-nf-call-{kind}" for kind in ("iptables", "ip6tables")]
    if not switches[0].exists():
        raise OSError("containers can reach each other: load the kernel module br_netfilter")
    if any(each.read_bytes().strip() != b"1" for each in switches):
        options = ("nf_call_iptables", "1", "nf_call_ip6tables", "1")
        await _run("ip", "link", "set", bridge, "type", "bridge", *options, harmless="Cannot find device")


async def flows() -> set[Flow]:
    """Return the flows of UDP to names. Each keeps its instance for as long as datagrams follow."""
    listed = await _run("conntrack", "-L", "-p", "udp", "-d", str(NETWORK))
    return {Flow(source, to, int(port), (end, int(at))) for source, _, to, port, end, at in _found(listed)}


async def connections() -> set[Connection]:
    """Return the TCP connections to names that have not ended."""
    lines = (await _run("conntrack", "-L", "-p", "tcp", "-d", str(NETWORK))).splitlines()
    listed = _found("\n".join(line for line in lines if " ESTABLISHED " in line or " SYN_" in line))
    return {Connection(source, int(own), to, int(port), (end, int(at))) for source, own, to, port, end, at in listed}


def _found(listed: str) -> list[tuple[str, ...]]:
    return [(source, own, to, *rest) for source, to, own, *rest in _FLOW.findall(listed)]


async def end_flows(source: str, endpoint: tuple[str, int] | None = None, protocol: str = "udp") -> None:
    """Make the next packets from an address pass the rules again: all, or those that led to an endpoint."""
    only = ("--reply-src", endpoint[0], "--reply-port-src", str(endpoint[1])) if endpoint else ()
    await _run("conntrack", "-D", "-p", protocol, "-s", source, *only, harmless=" 0 flow entries")


async def forget_neighbours(addresses: Iterable[str]) -> None:
    """Forget the hardware addresses: Docker gives the address of a container to the next one."""
    if commands := "".join(f"neighbour flush to {address}\n" for address in addresses):
        await _run("ip", "-batch", "-", stdin=commands)


async def _run(*words: str, stdin: str = "", harmless: str = "") -> str:
    """Return the output. `harmless`: a part of a message that is no error here."""
    try:
        done = await asyncio.to_thread(
            subprocess.run, words, input=stdin, capture_output=True, text=True, timeout=_SECONDS, check=False
        )
    except subprocess.TimeoutExpired as error:
        raise OSError(f"{words[0]} did not finish in {_SECONDS} s") from error
    if done.returncode and not (harmless and harmless in done.stderr):
        raise OSError(f"{words[0]} failed: {' '.join(done.stderr.split())[:300]}")
    return str(done.stdout)
