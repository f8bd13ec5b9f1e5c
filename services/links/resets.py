"""End the TCP connections of containers to a former primary. Its host may be dead, and then sends no reset.

A client that waits for an answer sends nothing, possibly for hours. So it gets a segment that it must acknowledge
(RFC 5961). The kernel has forgotten the connection by then, so that goes to the new primary, which resets it.
"""

from __future__ import annotations

import socket
import struct
from collections.abc import Collection

from services.links import kernel

_SYN_ACK = 0x12  # unlike a SYN, it starts no new entry in the kernel's table


async def end(connections: Collection[kernel.Connection]) -> None:
    """Raise OSError."""
    for source, endpoint in {(each.source, each.endpoint) for each in connections}:
        await kernel.end_flows(source, endpoint, "tcp")
    if connections:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.IPPROTO_RAW) as raw:
            for each in connections:
                raw.sendto(_segment(each), (each.source, 0))


def _segment(connection: kernel.Connection) -> bytes:
    """Return a packet from the dialled address. The kernel completes its IP header."""
    addresses = socket.inet_aton(connection.address) + socket.inet_aton(connection.source)
    tcp = struct.pack(">HHIIBBHHH", connection.port, connection.source_port, 0, 0, 5 << 4, _SYN_ACK, 0, 0, 0)
    total = sum(struct.unpack(">16H", addresses + struct.pack(">HH", socket.IPPROTO_TCP, len(tcp)) + tcp))
    ip = struct.pack(">BBHHHBBH", 0x45, 0, 0, 0, 0, 64, socket.IPPROTO_TCP, 0) + addresses
    return ip + tcp[:16] + struct.pack(">H", -total % 0xFFFF) + tcp[18:]
