"""A backup service on loopback whose answers a test writes, also broken ones. It requires a client certificate."""

from __future__ import annotations

import hashlib
import json
import ssl
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from real_servers import data_agent

from services.agent.data import stream as data_stream
from services.console.settings import Endpoints


@dataclass
class Backups:
    """`entries`: the newest first. `lines`: the answer to a request for a new backup. `asked`: all requests."""

    endpoints: Endpoints
    entries: list[dict[str, Any]] = field(default_factory=list)
    streams: dict[str, bytes] = field(default_factory=dict)
    lines: list[dict[str, Any]] = field(default_factory=list)
    asked: list[str] = field(default_factory=list)

    def add(self, name: str, content: bytes, **more: Any) -> None:
        """Add the backup of a folder with one file."""
        with TemporaryDirectory() as folder:
            Path(folder, "file").write_bytes(content)
            stream = self.streams[name] = b"".join(data_stream.pack(Path(folder)))
        facts = {"bytes": len(stream), "sha256": hashlib.sha256(stream).hexdigest(), "command": False, "changed": 0}
        self.entries.insert(0, {"name": name, "at": time.time(), **facts, **more})


@contextmanager
def running(keys: Path) -> Iterator[Backups]:
    """Yield a service without backups. `keys`: the folder of two_data_hosts."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            files = self.path.endswith("/files")
            self.answer(made.streams[self.path.split("/")[-2]] if files else _lines([{"backups": made.entries}]))

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.answer(_lines(made.lines))

        def answer(self, body: bytes) -> None:
            made.asked.append(f"{self.command} {self.path}")
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=keys / "ca")
    tls.load_cert_chain(keys / "agent")
    tls.verify_mode = ssl.CERT_REQUIRED
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    made = Backups(Endpoints((f"https://127.0.0.1:{server.server_address[1]}",), ca=str(keys / "ca")))
    with data_agent.serving(server):
        yield made


def _lines(documents: list[dict[str, Any]]) -> bytes:
    return b"".join(json.dumps(each).encode() + b"\n" for each in documents)
