"""A node passes a registry that does not answer, with real packet rules in a network namespace of its own."""

from __future__ import annotations

import contextlib
import errno
import os
import socket
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import pytest
from harness.node_programs import imported
from harness.waiting import eventually
from samples.self_signed import certificate

from bootstrap.base import engine

pytestmark = pytest.mark.services
detour, node_steps = map(imported, ("registry_detour", "node_steps"))
FIRST, SECOND, PORT = "127.0.0.2", "127.0.0.3", 5000
VANISH = f"table ip dead {{ chain input {{ type filter hook input priority 0; ip daddr {FIRST} drop; }}; }}"


class Health(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        """Log nothing."""


def registry(stack, address, pem):
    server = stack.enter_context(ThreadingHTTPServer((address, PORT), Health))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pem)
    server.socket, server.status = tls.wrap_socket(server.socket, server_side=True), 200
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    stack.callback(server.shutdown)
    return server


def nft(*words):
    return subprocess.run(["nft", *words], check=True, capture_output=True, text=True).stdout


def connect(address, seconds=5):
    """Return the error number of a connection like Docker's."""
    with socket.socket() as connection:
        connection.settimeout(seconds)
        return connection.connect_ex((address, PORT))


@pytest.fixture
def apart(tmp_path):
    """Return a function that runs a story in a thread with its own network, in which the second registry serves."""
    engine.install({"nft": "nftables", "ip": "iproute2"}, lambda *_: None, why="the detour is a real packet rule")
    pem = tmp_path / "etc/utopia/ca.crt"
    pem.parent.mkdir(parents=True)
    pem.write_bytes(certificate("registry.lab"))
    known = {"registry": f"registry.lab:{PORT}", "registries": [FIRST, SECOND], "root": str(tmp_path)}
    settings = node_steps.Settings("n", "127.0.0.1", "lab", 0, 0, [], False, **known)

    def inside(story):
        os.unshare(os.CLONE_NEWNET)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        with contextlib.ExitStack() as stack:
            story(settings, registry(stack, SECOND, pem), lambda: registry(stack, FIRST, pem))

    def run(story):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(inside, story).result()

    return run


def test_a_dead_host_fails_at_once_until_it_returns(apart, monkeypatch):
    def story(settings, _second, start_first):
        start_first()

        def pauses():
            """Change the world between two rounds."""
            assert (nft("list", "tables"), connect(FIRST)) == ("", 0)
            nft(VANISH)
            yield
            assert connect(FIRST, 0.9) == errno.EHOSTUNREACH  # before the first packet is repeated
            assert connect(SECOND) == 0
            nft("delete table ip dead")
            yield
            assert (nft("list", "tables"), connect(FIRST)) == ("", 0)

        steps = pauses()
        monkeypatch.setattr(detour, "time", SimpleNamespace(sleep=lambda _seconds: next(steps)))
        with pytest.raises(StopIteration):
            detour.run(settings)

    apart(story)


def test_which_registry_is_avoided(apart):
    def story(settings, second, start_first):
        assert detour.silent(settings) == ""  # a closed port
        with socket.create_server((FIRST, PORT)):  # a frozen program
            assert detour.silent(settings) == FIRST
        first = start_first()
        for first.status, second.status, avoided in [(200, 200, ""), (200, 503, SECOND), (503, 503, "")]:
            assert detour.silent(settings) == avoided

    apart(story)


def test_the_rule_ends_without_its_program(apart):
    def story(settings, _second, _start_first):
        detour.avoid(settings, SECOND, 1)
        assert detour.TABLE in nft("list", "tables")
        eventually(lambda: connect(SECOND) == 0, 60, "the address is still avoided")

    apart(story)
