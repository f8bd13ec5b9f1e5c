"""Log in at an aggregator with Fluentd's forward protocol, as a shipper does.

MessagePack is spelt out: nothing else here needs a library for it.
"""

from __future__ import annotations

import hashlib
import secrets
import socket
import ssl
import struct
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bootstrap.ssh import tunnel

SECONDS = 10.0


@dataclass(frozen=True)
class Pong:
    """The aggregator's answer. `digest`: whether it proved to know the key itself."""

    accepted: bool
    reason: str
    digest: bool


def packed(value: Any) -> bytes:
    """Encode a value as MessagePack. Only what this protocol needs, and only short values."""
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, bytes):
        return struct.pack("BB", 0xC4, len(value)) + value
    if isinstance(value, str):
        return struct.pack("BB", 0xD9, len(value.encode())) + value.encode()
    if isinstance(value, dict):
        return bytes([0x80 | len(value)]) + b"".join(packed(part) for pair in value.items() for part in pair)
    return bytes([0x90 | len(value)]) + b"".join(packed(part) for part in value)


class Reader:
    """Reads values from a connection, one by one."""

    def __init__(self, connection: socket.socket) -> None:
        self._file = connection.makefile("rb")

    def value(self) -> Any:
        """Return the next value. Raise EOFError if the other side has closed."""
        (head,) = self._bytes(1)
        if head in (0xC2, 0xC3):
            return head == 0xC3
        if head in (0xC4, 0xD9):
            text = self._bytes(self._bytes(1)[0])
            return text if head == 0xC4 else text.decode()
        if head >> 4 == 8:
            return {self.value(): self.value() for _ in range(head & 15)}
        if head >> 4 == 9:
            return [self.value() for _ in range(head & 15)]
        if head >> 5 == 5:
            return self._bytes(head & 31).decode()
        raise ValueError(f"not in the forward protocol's answers: 0x{head:02x}")

    def _bytes(self, count: int) -> bytes:
        found = self._file.read(count)
        if len(found) < count:
            raise EOFError("the other side closed the connection")
        return found


def digest(salt: bytes, host: str, nonce: bytes, key: str) -> str:
    """Return the proof that the sender knows the key."""
    return hashlib.sha512(salt + host.encode() + nonce + key.encode()).hexdigest()


def log_in(host: str, port: int, *, ca: Path, name: str, key: str, who: str = "contract") -> Pong:
    """Log in over TLS verified for `name`. Raise OSError, EOFError or ValueError if this is no aggregator."""
    context = ssl.create_default_context(cafile=str(ca))
    plain = tunnel.connect((host, port), SECONDS)
    with plain, context.wrap_socket(plain, server_hostname=name) as connection:
        reader = Reader(connection)
        greeting, options = reader.value()
        if greeting != "HELO":
            raise ValueError(f"greets with {greeting!r}")
        nonce, salt = options["nonce"], secrets.token_bytes(16)
        connection.sendall(packed(["PING", who, salt, digest(salt, who, nonce, key), "", ""]))
        _, accepted, reason, there, proof = reader.value()
    return Pong(accepted, reason, bool(accepted) and proof == digest(salt, there, nonce, key))
