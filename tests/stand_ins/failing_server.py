"""Instances that fail as the path asks, and clients that show what an edge makes of it. For the router and Bamboo."""

from __future__ import annotations

import contextlib
import http.client
import socket
import struct
import subprocess
import threading
import uuid
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import compress, product

from harness.waiting import eventually

from bootstrap.base import engine

HOST, SECONDS = "127.0.0.1", 60
PATIENT, IMPATIENT = "patient.example", "impatient.example"  # the edge's timeout for the second one is 1 s
METHODS = ("GET", "HEAD", "OPTIONS", "POST", "PUT", "DELETE", "MOVE", "PROPPATCH")
VERSIONS = {"1.0": "--http1.0", "1.1": "--http1.1", "2 if offered": "--http2", "only 2": "--http2-prior-knowledge"}

_HEAD, _DATA = b"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n", b"x" * 0x800
_CHUNKED = _HEAD + b"Transfer-Encoding: chunked\r\n\r\n"
_SENT = {
    "nothing": b"",
    "headers": _CHUNKED,
    "a-chunk": _CHUNKED + b"800\r\n" + _DATA + b"\r\n",
    "half-a-chunk": _CHUNKED + b"1000\r\n" + _DATA,
    "half-the-length": _HEAD + b"Content-Length: 4096\r\n\r\n" + _DATA,
    "all": _CHUNKED + b"800\r\n" + _DATA + b"\r\n0\r\n\r\n",
}
_CUTS = list(product(("headers", "a-chunk", "half-a-chunk", "half-the-length"), ("close", "reset", "silence")))


class _Handler(BaseHTTPRequestHandler):
    """Serve /SENT/END/ID. Silence lasts until the next byte: so this server always wins the race for an idle close."""

    protocol_version = "HTTP/1.1"
    received: Counter[str]

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the edge resets its connections
            self.raw_requestline = self.rfile.readline()
            if self.raw_requestline and self.parse_request():
                self._answer()

    def _answer(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.received[self.path] += 1
        _, sent, end, _ = self.path.split("/")
        # As HAProxy's manual says of some servers: no chunks on a connection that will be closed.
        plain = sent == "a-chunk" and self.headers.get("Connection") == "close"
        self.wfile.write(_HEAD + b"\r\n" + _DATA if plain else _SENT[sent])
        if end == "silence":
            self.rfile.read(1)
        elif end == "reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.connection.close()


@dataclass
class Site:
    """The instances of PATIENT and IMPATIENT, and the ports of their edge."""

    instances: list[int] = field(default_factory=list)
    received: Counter[str] = field(default_factory=Counter)
    http: int = 0
    https: int = 0

    def _curl(self, version: str, end: str, *words: str, paths: list[str]) -> subprocess.CompletedProcess[str]:
        scheme, port = ("http", self.http) if version == "only 2" else ("https", self.https)
        command = ["curl", "-sk", "--noproxy", "*", "-m", str(SECONDS), "--connect-to", f"::{HOST}:{port}"]
        command += [VERSIONS[version], "-w", "%{http_code} ", *words]
        command += ["--no-alpn"] if version == "1.0" else []
        command += ["-H", "X-Forwarded-Proto: https"]  # no redirect
        for path in paths:
            command += ["-o", "/dev/null", f"{scheme}://{IMPATIENT if end == 'silence' else PATIENT}{path}"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def unanswered(self, version: str, method: str, end: str, *, kept: bool) -> tuple[int, int]:
        """Return the status of a request that its instance does not answer, and how many instances got it.

        `kept`: it is the second one on its connection. curl then repeats it if the edge only closes, as browsers do.
        """
        path = f"/nothing/{end}/{uuid.uuid4()}"
        words = ["--head"] if method == "HEAD" else ["-X", method]
        done = self._curl(version, end, *words, paths=["/all/close/first"] * kept + [path])
        return int(done.stdout.split()[-1]), self._count(path)

    def taken_for_whole(self, version: str, *words: str) -> list[tuple[str, str]]:
        """Request a whole answer and each broken one. Return those with which curl exits with 0."""
        # A correct server sends no chunks to a client of HTTP/1.0.
        cases = [("all", "close"), *(cut for cut in _CUTS if version != "1.0" or cut[0] == "half-the-length")]
        with ThreadPoolExecutor(4) as pool:
            return list(compress(cases, pool.map(lambda case: self._is_whole(version, *case, *words), cases)))

    def _is_whole(self, version: str, sent: str, end: str, *words: str) -> bool:
        path = f"/{sent}/{end}/{uuid.uuid4()}"
        done = self._curl(version, end, "--fail", *words, paths=[path])
        assert self._count(path) == 1, done
        return done.returncode == 0

    def _count(self, path: str) -> int:
        """The edge may give up before a busy instance has read the request."""
        return eventually(lambda: self.received[path], SECONDS, f"no instance got {path}")

    def after_idle_times(self, method: str) -> list[tuple[int, int]]:
        """Send requests on one connection, and never again. Return each status, and how often it was served."""
        found = []
        with contextlib.closing(http.client.HTTPConnection(HOST, self.http, timeout=SECONDS)) as connection:
            connection.connect()
            connection.auto_open = 0
            for _ in range(3 * len(self.instances)):
                path = f"/all/silence/{uuid.uuid4()}"
                connection.request(method, path, "x", {"Host": PATIENT, "X-Forwarded-Proto": "https"})
                with connection.getresponse() as response:
                    response.read()
                    found.append((response.status, self.received[path]))
        return found


def resets_streams() -> bool:
    """Return whether the HAProxy on PATH can show a client of HTTP/2 that an answer broke."""
    return subprocess.run(["haproxy", "-cc", "version_atleast(3.0.11)"], check=False).returncode == 0


@contextlib.contextmanager
def running(instances: int = 4) -> Iterator[Site]:
    """Run the instances. The caller fills in the edge's ports."""
    engine.install({"curl": "curl"}, lambda _node, _text: None, why="it repeats requests as browsers do")
    site = Site()
    handler = type("Handler", (_Handler,), {"received": site.received})
    with contextlib.ExitStack() as stack:
        for _ in range(instances):
            server = stack.enter_context(ThreadingHTTPServer((HOST, 0), handler))
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            stack.callback(server.shutdown)
            site.instances.append(server.server_port)
        yield site
