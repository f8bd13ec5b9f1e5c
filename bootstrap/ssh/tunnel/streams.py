"""Carry many TCP connections over one pipe. Both ends run this file; on the node, it is the program.

It needs only the standard library of Debian's Python, and no root. README.md has the protocol.
"""

from __future__ import annotations

import asyncio
import errno
import os
import resource
import socket
import struct
import sys
from collections.abc import Callable
from contextlib import suppress

GREETING = b"utopia-tunnel\n"
OPEN, OPENED, DATA, TAKEN, CLOSE, PING = range(6)
WINDOW = 2 << 20  # bytes of one connection on their way; a reader that stops holds up no other connection
_CHUNK = 1 << 16
_HEAD = struct.Struct("!BII")  # kind, number of the connection, length
_FORGOTTEN_SECONDS = 120  # without a frame, the operator's computer is gone
_OPEN_FILES = 10_240  # the most that macOS allows


class Streams:
    """One end of the pipe. `write` sends bytes to the other end. `other` gets OPEN, OPENED and PING."""

    def __init__(self, write: Callable[[bytes], object], other: Callable[[int, int, bytes], None]) -> None:
        self._write, self._other = write, other
        self._buffer = bytearray()
        self.open: dict[int, _Stream] = {}

    def send(self, kind: int, number: int = 0, data: bytes = b"") -> None:
        """Send one frame."""
        self._write(_HEAD.pack(kind, number, len(data)) + data)

    def feed(self, received: bytes) -> None:
        """Take bytes from the other end, cut anywhere."""
        self._buffer += received
        while len(self._buffer) >= _HEAD.size:
            kind, number, length = _HEAD.unpack_from(self._buffer)
            end = _HEAD.size + length
            if len(self._buffer) < end:
                return
            data = bytes(self._buffer[_HEAD.size : end])
            del self._buffer[:end]
            if kind not in (DATA, TAKEN, CLOSE):
                self._other(kind, number, data)
            elif number in self.open:
                self.open[number].take(kind, data)

    def attach(self, number: int, connection: socket.socket) -> None:
        """Join a socket with the one that has this number at the other end."""
        connection.settimeout(0)
        self.open[number] = _Stream(self, number, connection)

    def close(self) -> None:
        """End all connections, after the bytes that have arrived for them."""
        for stream in self.open.values():
            stream.take(CLOSE, b"")


class _Stream:
    """Copies between one socket and the pipe. Empty DATA ends one direction, and CLOSE ends both."""

    def __init__(self, streams: Streams, number: int, connection: socket.socket) -> None:
        self._streams, self._number, self._socket = streams, number, connection
        self._arrived: asyncio.Queue[bytes] = asyncio.Queue()
        self._under_way = 0
        self._taken = asyncio.Event()
        self._reading = asyncio.create_task(self._read())
        self._whole = asyncio.create_task(self._run())

    def take(self, kind: int, data: bytes) -> None:
        if kind == TAKEN:
            self._under_way -= int(data)
            self._taken.set()
            return
        self._arrived.put_nowait(data)
        if kind == CLOSE:
            self._reading.cancel()

    async def _run(self) -> None:
        with self._socket:
            with suppress(OSError):  # its peer has closed; CLOSE passes that on, after its last answer
                while data := await self._arrived.get():
                    await asyncio.get_running_loop().sock_sendall(self._socket, data)
                    self._streams.send(TAKEN, self._number, b"%d" % len(data))
                self._socket.shutdown(socket.SHUT_WR)
            await asyncio.wait([self._reading])
        del self._streams.open[self._number]
        self._streams.send(CLOSE, self._number)

    async def _read(self) -> None:
        with suppress(OSError):  # a reset ends this direction, too
            while data := await asyncio.get_running_loop().sock_recv(self._socket, _CHUNK):
                self._under_way += len(data)
                self._streams.send(DATA, self._number, data)
                while self._under_way >= WINDOW:
                    self._taken.clear()
                    await self._taken.wait()
        self._streams.send(DATA, self._number)


def allow_sockets() -> None:
    """Raise the usual limit of 256 or 1024 open files."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = _OPEN_FILES if hard == resource.RLIM_INFINITY else min(hard, _OPEN_FILES)
    if 0 < soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


async def _connect(streams: Streams, number: int, request: bytes) -> None:
    address, port, seconds = request.decode().split()
    connection = None
    try:
        connection = socket.socket()
        connection.settimeout(0)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        async with asyncio.timeout(float(seconds)):
            await asyncio.get_running_loop().sock_connect(connection, (address, int(port)))
    except OSError as error:
        if connection:
            connection.close()
        # By name, because macOS has other numbers.
        streams.send(OPENED, number, errno.errorcode.get(error.errno or errno.ETIMEDOUT, "EIO").encode())
    else:
        streams.send(OPENED, number)
        streams.attach(number, connection)


async def _serve() -> None:
    connecting: set[asyncio.Task[None]] = set()

    def write(data: bytes) -> None:
        sys.stdout.buffer.write(data)
        sys.stdout.buffer.flush()

    def other(kind: int, number: int, data: bytes) -> None:
        if kind == OPEN:
            connecting.add(task := asyncio.create_task(_connect(streams, number, data)))
            task.add_done_callback(connecting.discard)
        else:
            streams.send(PING, number, data)

    streams = Streams(write, other)
    received: asyncio.Queue[bytes] = asyncio.Queue()
    # The input stays blocking: sshd may use one socket for it and for the output.
    asyncio.get_running_loop().add_reader(0, lambda: received.put_nowait(os.read(0, 4 * _CHUNK)))
    write(GREETING)
    while data := await asyncio.wait_for(received.get(), _FORGOTTEN_SECONDS):
        streams.feed(data)


if __name__ == "__main__":
    allow_sockets()
    asyncio.run(_serve())
