"""Query PostgreSQL by its own protocol. psql would cost a process, and does not show the code of a failed login."""

from __future__ import annotations

import base64
import hashlib
import hmac
import secrets
import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from io import BufferedRWPair, BytesIO

from ..engine import LIVE
from .probe import PATIENCE, RefusedError

_VERSION = 3 << 16
_SASL, _SASL_CONTINUE = 10, 11


class Session:
    """Its methods raise RefusedError with the SQLSTATE, and OSError."""

    def __init__(self, stream: BufferedRWPair) -> None:
        self._stream = stream

    def log_in(self, password: str, settings: dict[str, str]) -> None:
        """Return when the server takes queries."""
        pairs = "".join(f"{name}\0{value}\0" for name, value in settings.items())
        self.send(b"", struct.pack(">I", _VERSION) + f"{pairs}\0".encode())
        first = f"n=,r={secrets.token_hex(16)}".encode()
        for body in self._answers(b"R"):
            if (step := int.from_bytes(body[:4], "big")) == _SASL:
                self.send(b"p", b"SCRAM-SHA-256\0" + struct.pack(">I", len(first) + 3) + b"n,," + first)
            elif step == _SASL_CONTINUE:
                self.send(b"p", _proof(password, first, body[4:]))

    def rows(self, sql: str) -> list[list[str]]:
        """Run statements as one transaction. NULL is an empty text."""
        self.send(b"Q", f"{sql}\0".encode())
        rows = map(BytesIO, self._answers(b"D"))
        return [[_value(row) for _ in range(int.from_bytes(row.read(2), "big"))] for row in rows]

    def send(self, kind: bytes, body: bytes) -> None:
        """Send one message."""
        self._stream.write(kind + struct.pack(">I", len(body) + 4) + body)
        self._stream.flush()

    def _answers(self, wanted: bytes) -> Iterator[bytes]:
        while len(head := self._stream.read(5)) == 5:
            kind, size = struct.unpack(">cI", head)
            if kind == b"E" and size >> 24:  # a server that cannot fork sends plain text
                raise RefusedError("53000")
            body = self._stream.read(size - 4)
            if kind == b"E":
                raise RefusedError(next((each[1:].decode() for each in body.split(b"\0") if each[:1] == b"C"), ""))
            if kind == b"Z":
                return
            if kind == wanted:
                yield body
        raise ConnectionResetError("the server has closed the connection")


@contextmanager
def opened(password: str = "") -> Iterator[Session]:
    """Yield a session of the application by TCP, or without a password one of the superuser."""
    name = "app" if password else "postgres"
    settings = {"user": name, "database": name, "application_name": "utopia-health", "search_path": "pg_catalog"}
    with socket.socket(socket.AF_INET if password else socket.AF_UNIX) as connection:
        connection.settimeout(PATIENCE)
        connection.connect(("127.0.0.1", 5432) if password else str(LIVE / ".s.PGSQL.5432"))
        with connection.makefile("rwb") as stream:
            session = Session(stream)
            session.log_in(password, settings | ({} if password else {"default_transaction_read_only": "off"}))
            yield session
            session.send(b"X", b"")
            with suppress(ConnectionResetError):
                stream.read()  # only then is its place free for the next session


def _value(row: BytesIO) -> str:
    return row.read(max(0, int.from_bytes(row.read(4), "big", signed=True))).decode(errors="replace")


def _proof(password: str, first: bytes, challenge: bytes) -> bytes:
    """Return the client's last message of SCRAM (RFC 5802)."""
    given = {each[:1]: each[2:] for each in challenge.split(b",")}
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(given[b"s"]), int(given[b"i"]))
    key, last = hmac.digest(salted, b"Client Key", "sha256"), b"c=biws,r=" + given[b"r"]
    signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, challenge, last)), "sha256")
    return last + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True)))
