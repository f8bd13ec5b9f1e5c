# managed by bootstrap - edit services/node/wireguard/wg_echo.py
"""Exchange test packets through a tunnel. The answer also says whether its node holds the edges' common address."""

import select
import socket
import sys
import time
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path

from wg_config import PREFIX, Config, interface

_IP_PKTINFO = 8
_QUESTION, _HOLDS, _LACKS = b"?", b"+", b"-"
_HEADERS, _LARGEST = 28, 65535
_AGAIN_SECONDS = 0.3


def listen(port: int) -> socket.socket:
    """Return the socket for `serve`."""
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.setsockopt(socket.IPPROTO_IP, _IP_PKTINFO, 1)
    server.bind(("", port))
    return server


def serve(server: socket.socket) -> None:
    """Answer each question from a tunnel with as many bytes, through the same tunnel."""
    while True:
        packet, arrival, _, sender = server.recvmsg(_LARGEST, 64)
        with suppress(OSError):  # the tunnel is gone, and the sender reports the silence
            through = socket.if_indextoname(int.from_bytes(arrival[0][2][:4], sys.byteorder))
            if through.startswith(PREFIX) and packet.startswith(_QUESTION):
                verdict = _HOLDS if _is_own(socket.inet_ntoa(packet[1:5])) else _LACKS
                server.sendmsg([verdict + packet[1:]], arrival, 0, sender)


def ask(
    config: Config, generation: int, addresses: Collection[str], seconds: float, *, large: bool = False
) -> dict[str, bool]:
    """Return the addresses that answer, each with whether it holds the common one. This needs no route."""
    name, deadline = interface(generation), time.monotonic() + seconds
    size = int(Path("/sys/class/net", name, "mtu").read_text()) - _HEADERS if large else 0
    question = (_QUESTION + socket.inet_aton(config.common or config.own.address)).ljust(size)
    answers: dict[str, bool] = {}
    waiting = set(addresses)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, name.encode())
        client.bind((config.own.address, 0))
        while waiting and time.monotonic() < deadline:
            for address in waiting:
                with suppress(OSError):  # no key for this peer, which counts as silence
                    client.sendto(question, (address, config.echo))
            while waiting and select.select([client], [], [], _AGAIN_SECONDS)[0]:
                packet, (address, _) = client.recvfrom(_LARGEST)
                if address in waiting:
                    waiting.remove(address)
                    answers[address] = packet.startswith(_HOLDS)
    return answers


def _is_own(address: str) -> bool:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        return probe.connect_ex((address, 9)) == 0 and probe.getsockname()[0] == address
