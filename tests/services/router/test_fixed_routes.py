"""Host names of the platform itself: served without Marathon, over verified TLS, with long streams and big uploads."""

from __future__ import annotations

import http.client
import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import ExitStack, closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from router_lab import HOST, START_SECONDS, free_port, listens, until
from samples.self_signed import certificate

pytestmark = pytest.mark.services

NAME, SITE = "control-1.example", "utopia.example"
MEGABYTES = 64


class Console(BaseHTTPRequestHandler):
    """Answer /health, stream two lines with a pause between, and count the bytes of an upload."""

    protocol_version = "HTTP/1.1"
    go_on = threading.Event()
    healthy = True

    def do_GET(self) -> None:
        self.send_response(200 if self.healthy else 503)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self._line({"path": self.path})
        if self.path == "/stream":
            assert self.go_on.wait(START_SECONDS)
            self._line({"end": True})
        self.wfile.write(b"0\r\n\r\n")

    def do_PUT(self) -> None:
        left = length = int(self.headers["Content-Length"])
        while left:
            left -= len(self.rfile.read(min(left, 1 << 20)))
        self.send_response(201)
        self.send_header("Content-Length", "0")
        self.send_header("X-Length", str(length))
        self.end_headers()

    def log_message(self, *args: object) -> None:
        """Log nothing."""

    def _line(self, document: Any) -> None:
        text = json.dumps(document).encode() + b"\n"
        self.wfile.write(b"%x\r\n%s\r\n" % (len(text), text))
        self.wfile.flush()


@pytest.fixture
def console(tmp_path: Path) -> Iterator[tuple[int, str]]:
    """Yield the port and certificate of a server with TLS."""
    file = tmp_path / "console.pem"
    file.write_bytes(certificate(NAME))
    server = ThreadingHTTPServer((HOST, 0), Console)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
    yield server.server_port, str(file)
    server.shutdown()
    server.server_close()


def connect(port: int) -> http.client.HTTPSConnection:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return http.client.HTTPSConnection(HOST, port, timeout=START_SECONDS, context=context)


def status(port: int) -> int:
    connection = connect(port)
    connection.request("GET", "/", headers={"Host": SITE})
    try:
        return connection.getresponse().status
    finally:
        connection.close()


@pytest.fixture
def make_site(make_edge, marathon, tmp_path):
    """Return a function that starts an edge with one fixed route. The edge has never reached Marathon."""
    marathon.stop()

    def make(servers: dict[str, str], ca: str, check: int = 1000, **more: Any) -> tuple[Any, int]:
        folder, port = tmp_path / "certificates", free_port()
        folder.mkdir()
        (folder / "edge.pem").write_bytes(certificate(SITE))
        route = {"hosts": [SITE], "servers": servers, "ca": ca, "url": f"https://{SITE}:{port}", "health": "/health"}
        tls = {"certificates_dir": str(folder), "https_port": port}
        edge = make_edge(**tls, fixed_routes={"console": route | more}, check_milliseconds=check).start()
        until(lambda: listens(port), "no TLS")
        return edge, port

    return make


def test_streams_and_uploads_pass_while_marathon_is_away(make_site, console):
    address, ca = console
    edge, port = make_site({NAME: f"{HOST}:{address}"}, ca)
    until(lambda: status(port) == 200, "the fixed route does not answer")
    Console.go_on.clear()
    connection = connect(port)
    connection.request("GET", "/stream", headers={"Host": SITE})
    answer = connection.getresponse()
    assert json.loads(answer.readline()) == {"path": "/stream"}  # the first line comes before the second is written
    Console.go_on.set()
    assert json.loads(answer.readline()) == {"end": True}
    assert answer.read() == b""
    connection.request("PUT", "/layer", bytes(MEGABYTES << 20), {"Host": SITE})
    answer = connection.getresponse()
    assert (answer.status, answer.getheader("X-Length")) == (201, str(MEGABYTES << 20))
    connection.close()
    plain = edge.get(SITE, "/v1?x=1")
    assert (plain.status, plain.headers["location"]) == (308, f"https://{SITE}:{port}/v1?x=1")


def test_one_server_at_a_time_gets_all_requests(make_site, tmp_path):
    class Named(Console):
        def _line(self, _document: Any) -> None:
            super()._line(self.server.name)

    servers, ca = {}, tmp_path / "ca.pem"
    with ExitStack() as stack:
        for name in ("b.example", "a.example"):
            (tmp_path / name).write_bytes(certificate(name))
            servers[name] = server = stack.enter_context(ThreadingHTTPServer((HOST, 0), Named))
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(tmp_path / name)
            server.socket, server.name = context.wrap_socket(server.socket, server_side=True), name
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            stack.callback(server.shutdown)
        ca.write_text("".join((tmp_path / name).read_text() for name in servers))
        addresses = {name: f"{HOST}:{server.server_port}" for name, server in servers.items()}
        _, port = make_site(addresses, str(ca), check=3000, one_at_a_time=True)  # also the limit of its handshake

        def answerer() -> str:
            with closing(connect(port)) as connection:
                connection.request("GET", "/", headers={"Host": SITE})
                return json.load(connection.getresponse())

        until(lambda: status(port) == 200 and answerer() == "a.example", "the first server does not answer")
        assert {answerer() for _ in range(10)} == {"a.example"}
        servers["a.example"].shutdown()
        servers["a.example"].server_close()
        assert {answerer() for _ in range(10)} == {"b.example"}


def test_a_server_with_another_name_in_its_certificate_gets_no_request(make_site, console):
    address, ca = console
    _, port = make_site({"agent-1.example": f"{HOST}:{address}"}, ca)
    assert status(port) == 503


@pytest.mark.parametrize("is_alone", [True, False])
def test_a_console_that_cannot_serve_explains_it_itself(make_site, console, monkeypatch, is_alone):
    address, ca = console
    monkeypatch.setattr(Console, "healthy", False)
    others = {} if is_alone else {"control-2.example": f"{HOST}:{free_port()}"}
    edge, port = make_site({NAME: f"{HOST}:{address}", **others}, ca)
    if not is_alone:
        until(lambda: f"fixed-console/{NAME} is DOWN" in (edge.folder / "haproxy.log").read_text(), "no health check")
    connection = connect(port)
    connection.request("GET", "/v1/apps", headers={"Host": SITE})
    answer = connection.getresponse()
    assert (answer.status, json.loads(answer.read())) == (503, {"path": "/v1/apps"})
    connection.close()
