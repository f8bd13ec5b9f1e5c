"""Test the relay of published ports, with its real process and a server on loopback."""

from __future__ import annotations

import fcntl
import random
import socket
import socketserver
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness.free_ports import free_port

from bootstrap.base.errors import MachinesError
from bootstrap.drivers import relay

HOST = "127.0.0.1"
SECONDS = 60


class Reverse(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(self.rfile.read()[::-1])  # it answers only after the client has ended its half


@pytest.fixture
def server() -> Iterator[int]:
    with socketserver.ThreadingTCPServer((HOST, 0), Reverse) as running:
        threading.Thread(target=running.serve_forever, args=(0.01,)).start()
        yield running.server_address[1]
        running.shutdown()


@pytest.fixture
def file(tmp_path: Path) -> Iterator[Path]:
    yield tmp_path / "ports" / "edge-1"
    relay.stop(tmp_path / "ports" / "edge-1")


def connect(port: int) -> socket.socket:
    return socket.create_connection((HOST, port), SECONDS)


def answer(client: socket.socket, data: bytes) -> bytes:
    with client, client.makefile("rb") as received:
        client.sendall(data)
        client.shutdown(socket.SHUT_WR)
        return received.read()


def test_it_relays_until_its_ports_change_or_it_is_stopped(file: Path, server: int) -> None:
    first, second, dead, closed = (free_port() for _ in range(4))
    relay.ensure(file, HOST, {first: server, dead: closed})
    with connect(dead) as client:
        assert client.recv(1) == b"", "the machine is down"
    client, data = connect(first), random.Random(1).randbytes(1 << 21)
    relay.ensure(file, HOST, {dead: closed, first: server})
    assert answer(client, data) == data[::-1], "the same ports: open connections stay"
    relay.ensure(file, HOST, {second: server})
    assert answer(connect(second), b"ab") == b"ba"
    relay.stop(file)
    for port in (first, second):
        with pytest.raises(ConnectionRefusedError):
            connect(port)


def test_it_ends_with_its_file_and_starts_again_after_a_reboot_of_the_host(file: Path, server: int) -> None:
    port = free_port()
    relay.ensure(file, HOST, {port: server})
    with file.open("rb") as held:
        file.unlink()  # as the Vagrantfile does
        fcntl.flock(held, fcntl.LOCK_EX)
        file.write_bytes(held.read())  # a file without a process
    relay.ensure(file, HOST, {port: server})
    assert answer(connect(port), b"ab") == b"ba"


def test_a_port_in_use_is_reported_and_nothing_stays(file: Path, server: int) -> None:
    port = free_port()
    with pytest.raises(MachinesError, match=f"port {server} of loopback") as failure:
        relay.ensure(file, HOST, {port: 80, server: 443})
    assert (failure.value.where, failure.value.cause) == ("edge-1", "Address already in use")
    assert not file.exists()
    socket.create_server((HOST, port)).close()
