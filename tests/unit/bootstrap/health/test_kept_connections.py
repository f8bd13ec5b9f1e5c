"""Test requests over kept connections, with a real TLS server."""

import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from samples.self_signed import certificate

from bootstrap.contracts import settling
from bootstrap.health import kept_connections, net
from bootstrap.health.kept_connections import KEPT


class Handler(BaseHTTPRequestHandler):
    """Answers with the number of the request on its connection, and with the login."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    count = 0

    def do_GET(self):
        self.count += 1
        body = f"{self.count}{self.headers.get('Authorization', '')}".encode()
        if self.path == "/hang":
            self.rfile.read()
            return
        self.send_response(200)
        if self.path == "/chunks":
            self.send_header("Transfer-Encoding", "chunked")
            body = b"1\r\n" + body + b"\r\n0\r\n\r\n"
        else:
            self.send_header("Content-Length", str(len(body)))
        if self.path == "/close":
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)
        self.close_connection |= self.path == "/cut"

    def do_POST(self):
        self.do_GET()


@pytest.fixture
def ask(tmp_path, monkeypatch):
    monkeypatch.setattr(kept_connections, "_IDLE_SECONDS", 600)
    pem = tmp_path / "server.pem"
    pem.write_bytes(certificate("server"))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()

        def send(path="/", method="GET", **more):
            return net.send(method, *server.server_address, path, **{"ca": pem, "seconds": 60, **more}).text

        yield send
        server.shutdown()


def test_each_request_gets_its_own_answer_over_one_connection(ask):
    login = net.Login("a", "b")
    with KEPT.keeping():
        assert [ask(login=login), ask("/chunks"), ask()] == [f"1{login.header}", "2", "3"]
        assert ask(method="POST") == "1"  # it must never be sent twice
    assert [ask(), ask()] == ["1", "1"]


@pytest.mark.parametrize("path", ["/close", "/cut"])
def test_a_closed_connection_is_replaced(ask, path):
    with KEPT.keeping():
        assert [ask(), ask(path), ask(), ask()] == ["1", "2", "1", "2"]


@pytest.mark.parametrize(("limit", "value"), [("_MOST", 0), ("_IDLE_SECONDS", -1)])
def test_limits(ask, monkeypatch, limit, value):
    monkeypatch.setattr(kept_connections, limit, value)
    with KEPT.keeping():
        assert [ask(), ask()] == ["1", "1"]


def test_each_request_has_its_own_trust_and_time_limit(ask, tmp_path):
    (tmp_path / "other.pem").write_bytes(certificate("other"))
    with KEPT.keeping():
        ask()
        with pytest.raises(net.UnansweredError, match="not of this environment's CA"):
            ask(ca=tmp_path / "other.pem")
        with pytest.raises(net.UnansweredError, match="does not answer in time"):
            ask("/hang", seconds=0.05)
        assert ask() == "1"


def test_a_repeated_check_connects_again(ask, monkeypatch):
    monkeypatch.setattr(settling, "PAUSE_SECONDS", 0)
    answers = []

    @settling.Patience(600).settles
    def check():
        answers.append(ask())
        assert len(answers) == 2

    with KEPT.keeping():
        check()
    assert answers == ["1", "1"]
