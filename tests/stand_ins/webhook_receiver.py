"""A receiver of webhooks with TLS and its own CA, in threads."""

from __future__ import annotations

import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from harness.free_ports import free_port
from harness.waiting import eventually
from samples.self_signed import certificate

HANG = 0  # as a status: no answer


class Receiver:
    """`statuses`: path -> its status, if not 200. `calls`: path, body and status of each request."""

    def __init__(self, folder: Path, address: str = "127.0.0.1") -> None:
        self._pem, self._where = folder / "receiver.pem", (address, free_port())
        self._pem.write_bytes(certificate("chat.example", address))
        self.ca = self._pem.read_text().partition("-----BEGIN PRIVATE")[0]
        self.url = f"https://{address}:{self._where[1]}"
        self.statuses: dict[str, int] = {}
        self.calls: list[tuple[str, Any, int]] = []

    def accepted(self, path: str) -> list[Any]:
        """Return the bodies that a path has accepted."""
        return [body for called, body, status in list(self.calls) if (called, status) == (path, 200)]

    def wait(self, path: str, number: int, seconds: float = 60, *, app: str = "") -> list[Any]:
        """Wait until a path has accepted so many bodies, and return all. `app`: skip those of other applications."""

        def bodies() -> list[Any]:
            return [body for body in self.accepted(path) if not app or body["app"] in (app, "")]

        eventually(lambda: len(bodies()) >= number, seconds, lambda: f"only {self.calls}")
        return bodies()

    @contextmanager
    def serving(self) -> Iterator[Receiver]:
        receiver, over = self, threading.Event()

        class Handler(BaseHTTPRequestHandler):
            def log_message(self, *_args: object) -> None: ...

            def do_POST(self) -> None:
                assert self.headers["Content-Type"] == "application/json"
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status = receiver.statuses.get(self.path, 200)
                receiver.calls.append((self.path, body, status))
                if status == HANG:
                    over.wait()
                    return
                self.send_response(status, self.path)  # as servers that quote the request
                self.send_header("Location", f"{receiver.url}/hooks/elsewhere")
                self.end_headers()

        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(self._pem)
        with ThreadingHTTPServer(self._where, Handler) as server:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            try:
                yield self
            finally:
                over.set()
                server.shutdown()
