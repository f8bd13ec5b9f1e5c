"""Record the packets of a local machine's own network interface, and return the content of each connection."""

from __future__ import annotations

import socket
import struct
import subprocess
import tempfile
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import IO, NamedTuple

from labs.lab import NAME, container

# Runs in the machine until its standard input ends. It writes each frame behind its length.
_RECORDER = """
import select, socket, struct, sys
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
wire.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)  # SO_RCVBUFFORCE
wire.bind(("eth0", 3))
print("ready", file=sys.stderr, flush=True)
while wire in select.select([wire, sys.stdin], [], [])[0]:
    frame = wire.recv(1 << 17)
    sys.stdout.buffer.write(struct.pack("!I", len(frame)) + frame)
print("dropped", struct.unpack("II", wire.getsockopt(263, 6, 8))[1], file=sys.stderr)  # PACKET_STATISTICS
"""
_ETHERNET, _IPV4, _TCP, _UDP, _VRRP = 14, b"\x08\x00", 6, 17, 112
_WIREGUARD = [bytes([kind, 0, 0, 0]) for kind in (1, 2, 3, 4)]  # how its messages start


class Stream(NamedTuple):
    """`ports`: those of both sides, or none for all packets that are not TCP."""

    ports: tuple[int, ...]
    content: bytes


@contextmanager
def captured(nodes: Sequence[str]) -> Iterator[list[Stream]]:
    """Yield a list. After the block, it has what each side of each connection sent. Fail if packets were missed."""
    streams: list[Stream] = []
    with recorded([["docker", "exec", "-i", container(NAME, node)] for node in nodes]) as frames:
        yield streams
    streams += [stream for of_node in frames for stream in streams_of(of_node)]


@contextmanager
def recorded(machines: Sequence[Sequence[str]]) -> Iterator[list[list[bytes]]]:
    """Yield a list. After the block, it has the frames of each machine. `machines`: the words that enter one."""
    frames: list[list[bytes]] = []
    with ExitStack() as stack:
        recorders = []
        for words in machines:
            file = stack.enter_context(tempfile.TemporaryFile())
            command = [*words, "python3", "-c", _RECORDER]
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file, stderr=subprocess.PIPE)
            recorders.append((stack.enter_context(process), file))
        for process, _ in recorders:
            assert process.stderr.readline() == b"ready\n"
        yield frames
        for process, file in recorders:
            assert process.communicate(timeout=120)[1] == b"dropped 0\n"
            file.seek(0)
            frames.append(list(_frames(file)))


def between(frames: Iterable[bytes], addresses: Collection[str]) -> Counter[str]:
    """Count the kinds of packets to these addresses: from one of them, or from a container's own address."""
    kinds: Counter[str] = Counter()
    for packet in (frame[_ETHERNET:] for frame in frames if frame[12:14] == _IPV4):
        source, target = socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20])
        if target in addresses and (source in addresses or source.startswith("172.17.")):
            content = packet[(packet[0] & 15) * 4 :]
            port = min(struct.unpack("!HH", content[:4]))
            if packet[9] == _UDP and port in (61820, 61821) and content[8:12] in _WIREGUARD:
                kinds["WireGuard"] += 1
            else:
                kinds["VRRP" if packet[9] == _VRRP else f"protocol {packet[9]}, port {port}, {source} > {target}"] += 1
    return kinds


def _frames(file: IO[bytes]) -> Iterator[bytes]:
    while size := file.read(4):
        yield file.read(struct.unpack("!I", size)[0])


def streams_of(frames: Iterable[bytes]) -> list[Stream]:
    """Join the segments of each connection, so that a text is also found across two packets."""
    parts: dict[bytes, list[bytes]] = {}
    for frame in frames:
        packet, connection, content = frame[_ETHERNET:], b"", frame
        if frame[12:14] == _IPV4 and packet[9] == _TCP:
            segment = packet[(packet[0] & 15) * 4 :]
            connection, content = packet[12:20] + segment[:4], segment[(segment[12] >> 4) * 4 :]
        parts.setdefault(connection, []).append(content)
    return [Stream(struct.unpack("!HH", key[8:]) if key else (), b"".join(each)) for key, each in parts.items()]
