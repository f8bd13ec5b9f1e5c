"""A thread that is held up just before it sends a packet harms no other command."""

import threading
from contextlib import closing

import paramiko
import pytest
from paramiko.common import MSG_CHANNEL_DATA, MSG_CHANNEL_EOF, MSG_CHANNEL_OPEN
from real_servers.loopback_sshd import USER, Sshd

from bootstrap.ssh.hosts import Hosts
from bootstrap.topology.model import Machine

pytestmark = pytest.mark.services

HELD_SECONDS = 0.5


@pytest.fixture
def machine(sshd_package, tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    with closing(Sshd(sshd_package)) as sshd:
        login = {"port": sshd.port, "user": USER, "host_keys": (sshd.host_key,), "key": str(sshd.key)}
        yield lambda node, **more: Machine(node=node, address="127.0.0.1", **login, **more)


class Held:
    """Holds up the next packet of a kind, as a busy computer does, until `go` is set or the time is over."""

    def __init__(self, monkeypatch, transport, kind):
        self.begun, self.go, self.sent = (threading.Event() for _ in range(3))
        send = transport._send_user_message

        def late(message):
            if message.asbytes()[0] != kind or self.begun.is_set():
                return send(message)
            self.begun.set()
            self.go.wait(HELD_SECONDS)
            send(message)
            return self.sent.set()

        monkeypatch.setattr(transport, "_send_user_message", late)


def test_closing_one_connection_keeps_the_others_behind_a_jump_host(machine, monkeypatch):
    jump = machine("jump.example")
    first, second = (machine(name, through=jump) for name in ("first", "second"))
    with Hosts("e", [first, second]) as hosts:
        leaving, staying = hosts.connections.to(first), hosts.connections.to(second)
        held = Held(monkeypatch, hosts.connections._hop(jump), MSG_CHANNEL_DATA)
        threading.Thread(target=leaving.send_ignore).start()
        assert held.begun.wait(30)
        hosts.connections.drop("first")
        assert hosts.run("second", "true").ok  # the jump host has now forgotten the channel
        held.go.set()
        assert held.sent.wait(30)
        assert hosts.run("second", "true").ok
        assert hosts.connections.to(second) is staying


@pytest.mark.parametrize(("kind", "unread"), [(MSG_CHANNEL_DATA, "late"), (MSG_CHANNEL_EOF, None)])
def test_input_that_comes_too_late_does_not_reach_the_next_command(machine, monkeypatch, kind, unread):
    node = machine("node")
    with Hosts("e", [node]) as hosts:
        held = Held(monkeypatch, hosts.connections.to(node), kind)
        assert hosts.run("node", "true", stdin=unread).ok

        class Input:
            parts = iter([b"its own", b""])

            def read(self, _size):
                held.go.set()
                assert held.sent.wait(30)
                return next(self.parts)

        assert hosts.run("node", "cat", stdin=Input()).out == "Welcome\nits own"


def test_a_connection_that_ends_before_a_command_starts_is_opened_again(machine, monkeypatch):
    node = machine("node")
    with Hosts("e", [node]) as hosts:
        transport = hosts.connections.to(node)
        send = transport._send_user_message

        def after_stray_packet(message):
            if message.asbytes()[0] == MSG_CHANNEL_OPEN:
                send(paramiko.Message(bytes([MSG_CHANNEL_EOF, 0, 0, 0, 9])))
            send(message)

        monkeypatch.setattr(transport, "_send_user_message", after_stray_packet)
        assert hosts.run("node", "echo once").out == "Welcome\nonce\n"
        assert hosts.connections.to(node) is not transport
