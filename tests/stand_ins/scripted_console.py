"""Run a console over TLS that expects requests in a given order, and sends the answers of a test."""

from __future__ import annotations

import http.server
import json
import os
import re
import signal
import ssl
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.waiting import eventually


class ScriptedConsole:
    """`script`: items of one request, such as `GET /v1/about`, and its answer.

    An answer is a document, a list of documents for a stream, or a text for a page of the edge. `http` in a document is
    the status, and `sleep` delays it. In a stream,
    `{"cut": 2}` closes the connection and the next two. `{"interrupt_after": "text"}` interrupts the test's main thread
    when the text is on the screen.
    """

    def __init__(self, certificate: Path, key: Path) -> None:
        self.script: list[dict[str, Any]] = []
        self.problems: list[str] = []
        self.broken: list[str] = []  # why connections ended early
        self.bodies: list[Any] = []
        self.tokens: set[str] = set()
        self.headers: dict[str, str] = {}  # of each answer that is no stream
        self.screen: Callable[[], str] = str
        self.stopped = threading.Event()
        self.closed = 0  # connections that will be closed without an answer
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        console = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_args: object) -> None: ...

            def do_GET(self) -> None:
                console.answer(self)

            do_POST = do_PUT = do_PATCH = do_DELETE = do_GET  # noqa: N815 - the names are those of the library

        class Server(http.server.ThreadingHTTPServer):
            daemon_threads = True

            def finish_request(self, request: Any, address: Any) -> None:
                if console.closed:
                    console.closed -= 1
                    return
                try:
                    with context.wrap_socket(request, server_side=True) as wrapped:
                        super().finish_request(wrapped, address)
                except OSError as error:  # the client hung up, or refused the certificate
                    console.broken.append(repr(error))

        self.server = Server(("127.0.0.1", 0), Handler)
        self.url = f"https://utopia.localhost:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.stopped.set()
        self.server.shutdown()
        self.server.server_close()

    def answer(self, handler: http.server.BaseHTTPRequestHandler) -> None:
        """Compare the request with the script, and send its answer."""
        length = int(handler.headers.get("Content-Length") or 0)
        self.bodies.append(json.loads(handler.rfile.read(length)) if length else None)
        self.tokens.add(handler.headers.get("Authorization", ""))
        request = re.sub(r"/turns/\w+", "/turns/TICKET", f"{handler.command} {handler.path}")
        request = re.sub(r"^PUT /v1/sets/\w+", "PUT /v1/sets/ID", request)
        expected, answer = next(iter(self.script.pop(0).items())) if self.script else ("nothing", {})
        if request != expected:
            self.problems.append(f"expected {expected}, got {request}")
            answer = {"http": 500, "error": {"status": 1, "what": self.problems[-1]}}
        handler.close_connection = True
        if isinstance(answer, list):
            self._stream(handler, answer)
            return
        if isinstance(answer, dict) and (seconds := answer.pop("sleep", 0)):
            self.stopped.wait(seconds)
        body = answer.encode() if isinstance(answer, str) else json.dumps(answer).encode()
        handler.send_response(answer.get("http", 200) if isinstance(answer, dict) else 503)
        for name, value in {"Content-Length": str(len(body)), **self.headers}.items():
            handler.send_header(name, value)
        handler.end_headers()
        handler.wfile.write(body)

    def _stream(self, handler: http.server.BaseHTTPRequestHandler, documents: list[dict[str, Any]]) -> None:
        handler.send_response(200)
        handler.send_header("Transfer-Encoding", "chunked")
        handler.end_headers()
        for document in documents:
            if "cut" in document:
                self.closed = document["cut"]
                return
            if text := document.get("interrupt_after"):
                eventually(lambda text=text: text in self.screen(), 60, f"{text} is not on the screen")
                os.kill(os.getpid(), signal.SIGINT)
                return
            line = json.dumps(document).encode() + b"\n"
            handler.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
        handler.wfile.write(b"0\r\n\r\n")
