"""Open connections to machines through verified host keys and jump hosts. The only module that imports fabric.

Fabric is a requirement of the project, so phases run their commands through it. Checks, `bootstrap ssh` and operators
use OpenSSH with the configuration that `ssh/config.py` writes.
"""

from __future__ import annotations

import logging
import socket
import threading
import time
from collections.abc import Iterable
from pathlib import Path

import fabric
import paramiko

from bootstrap.base import pace, paths
from bootstrap.ssh import errors as ssh_errors
from bootstrap.ssh import keys as ssh_keys
from bootstrap.ssh import known_hosts
from bootstrap.ssh.jump_channel import JumpChannel
from bootstrap.ssh.login import Login
from bootstrap.topology.model import Machine

CONNECT_SECONDS = 10
_AGAIN_SECONDS = 0.5
_KEEPALIVE_SECONDS = 15
_LOGINS: dict[tuple[str, str], float] = {}  # environment and node -> time of the last one; the tunnel then tries again

# The kinds of host keys to request, one by one.
_KEY_KINDS = (
    ("ssh-ed25519",),
    ("ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521"),
    ("rsa-sha2-512", "rsa-sha2-256"),
)

# Errors are raised and reported once. Without a handler, paramiko's threads would print them, too.
logging.getLogger("paramiko").addHandler(logging.NullHandler())


class Connections:
    """The connections of one environment, by node. Callers must not use the same node from two threads at once."""

    _waits_twice = True  # for a host that accepts the connection, and then hangs

    def __init__(self, env: str, machines: Iterable[Machine]) -> None:
        self.env = env
        self._machines = tuple(machines)
        self._connections: dict[str, fabric.Connection] = {}
        self._hops: dict[Machine, fabric.Connection] = {}
        self._hop_lock = threading.RLock()
        self.key = self._own_key()
        self.known = self._record(self._machines)

    def _own_key(self) -> Path:
        return ssh_keys.ensure(self.env)

    def _record(self, machines: Iterable[Machine]) -> Path:
        return known_hosts.record(self.env, machines)

    def _trust(self, client: paramiko.SSHClient, _machine: Machine) -> None:
        client.load_host_keys(str(self.known))

    @property
    def open(self) -> tuple[str, ...]:
        """Return the nodes with an open connection."""
        return tuple(self._connections)

    def to(self, machine: Machine) -> paramiko.Transport:
        """Return the connection to a machine; open it if there is none."""
        connection = self._connections.get(machine.node)
        if connection is None or not connection.is_connected:
            connection = self._connections[machine.node] = self._open_patiently(machine)
            _LOGINS[self.env, machine.node] = time.monotonic()
        return _transport(connection)

    def session(self, machine: Machine, seconds: float) -> paramiko.Channel:
        """Return a channel for one command. If the kept connection has ended meanwhile, open another.

        OpenSSH ends a connection if the last command's input arrives after that command has exited.
        """
        kept = self._connections.get(machine.node)
        transport = self.to(machine)
        try:
            return transport.open_session(timeout=seconds)
        except (OSError, EOFError, paramiko.SSHException) as error:
            refused = isinstance(error, paramiko.SSHException) and transport.is_active()  # or not answered
            if refused or self._connections.get(machine.node) is not kept:
                raise
        self.drop(machine.node)
        return self.to(machine).open_session(timeout=seconds)

    def drop(self, node: str) -> None:
        """Close one connection, if it is open."""
        connection = self._connections.pop(node, None)
        if connection is not None:
            connection.close()
            if self._hops and connection.transport is not None:  # its thread prints a traceback if the hop ends first
                connection.transport.join(_AGAIN_SECONDS)

    def close(self) -> None:
        """Close all connections."""
        for node in self.open:
            self.drop(node)
        while self._hops:  # the last one first; without the lock, which a phase that was interrupted may hold
            self._hops.popitem()[1].close()

    def offered_keys(self, machine: Machine) -> tuple[str, ...]:
        """Return the host keys of a machine, one of each kind, unverified. Its jump hosts are verified."""
        keys = []
        for kinds in _KEY_KINDS:
            try:
                key = self._offered(machine, kinds)
            except paramiko.ssh_exception.IncompatiblePeer:
                continue  # no key of this kind
            except (OSError, EOFError, paramiko.SSHException) as error:
                raise ssh_errors.lost(machine, error) from error
            keys.append(f"{key.get_name()} {key.get_base64()}")
        return tuple(keys)

    def _offered(self, machine: Machine, kinds: Iterable[str]) -> paramiko.PKey:
        sock = self._channel(machine) or socket.create_connection((machine.address, machine.port), CONNECT_SECONDS)
        transport = paramiko.Transport(sock)  # type: ignore[arg-type]  # it takes anything like a socket
        try:
            transport.banner_timeout = CONNECT_SECONDS
            transport.get_security_options().key_types = tuple(kinds)
            transport.start_client(timeout=CONNECT_SECONDS)
            return transport.get_remote_server_key()
        finally:
            transport.close()

    def _channel(self, machine: Machine) -> JumpChannel | None:
        """Return a channel to the machine's port through its jump host, or None for a direct connection."""
        if machine.through is None:
            return None
        try:
            transport = self._hop(machine.through)
            target = machine.address, machine.port
            return JumpChannel(
                transport.open_channel("direct-tcpip", target, ("127.0.0.1", 0), timeout=CONNECT_SECONDS)
            )
        except paramiko.ChannelException as error:
            raise ssh_errors.no_way(machine, error) from error
        except (OSError, EOFError, paramiko.SSHException) as error:
            raise ssh_errors.lost(machine.through, error) from error

    def _hop(self, hop: Machine) -> paramiko.Transport:
        """Return the connection to a jump host. All machines behind it share it."""
        with self._hop_lock:
            connection = self._hops.get(hop)
            if connection is None or not connection.is_connected:
                self.known = self._record([*self._machines, hop])
                connection = self._hops[hop] = self._open_patiently(hop)
            return _transport(connection)

    def _open_patiently(self, machine: Machine) -> fabric.Connection:
        began = time.monotonic()
        try:
            return self._open(machine)
        except (ConnectionResetError, EOFError, paramiko.SSHException) as error:
            hangs = time.monotonic() - began >= pace.for_answer(CONNECT_SECONDS, machine.node)
            if isinstance(error, paramiko.AuthenticationException) or (hangs and not self._waits_twice):
                raise
            # sshd drops some connections if many arrive at once (MaxStartups). During the banner or the
            # key exchange, this is an SSHException. Try once more.
            time.sleep(_AGAIN_SECONDS)
            return self._open(machine)

    def _open(self, machine: Machine, expected: paramiko.PKey | None = None) -> fabric.Connection:
        sock = self._channel(machine)
        key = machine.key or (None if machine.agent else str(self.key))
        seconds = pace.for_answer(CONNECT_SECONDS, machine.node)
        connection = fabric.Connection(
            machine.address,
            user=machine.user,
            port=machine.port,
            connect_timeout=seconds,
            config=fabric.Config(overrides={"load_ssh_configs": False}),
            connect_kwargs={
                "auth_strategy": Login(machine, [key, *machine.more_keys] if key else [], seconds),
                **({"sock": sock} if sock else {}),
                "banner_timeout": seconds,
                "auth_timeout": seconds,
            },
        )
        # Fabric accepts any host key by default. The keys and the policy are needed on every connection.
        if expected is None:
            self._trust(connection.client, machine)
        else:
            connection.client.get_host_keys().add(known_hosts.lookup_name(machine), expected.get_name(), expected)
        connection.client.set_missing_host_key_policy(paramiko.RejectPolicy())
        if connection.client.get_host_keys().lookup(known_hosts.lookup_name(machine)) is None:
            raise ssh_errors.no_key(machine, self.known)
        try:
            connection.open()
        except paramiko.BadHostKeyException as error:
            connection.client.close()
            if expected is None and f"{error.key.get_name()} {error.key.get_base64()}" in machine.host_keys:
                return self._open(machine, error.key)  # paramiko compares only the first trusted key of each kind
            raise ssh_errors.wrong_key(machine, error, self.known) from error
        except (OSError, EOFError, paramiko.SSHException):
            connection.client.close()
            raise
        # A host that has lost power ends the connection only when it receives something.
        _transport(connection).set_keepalive(_KEEPALIVE_SECONDS)
        return connection


class _Unrecorded(Connections):
    """Trusts the keys that each machine comes with. It knows only some nodes, so it writes nothing."""

    _waits_twice = False  # `status` waits for these logins, and the tunnel repeats them by itself

    def __init__(self, env: str) -> None:
        super().__init__(env, ())

    def another(self, machine: Machine) -> fabric.Connection:
        """Return a new connection, which the caller closes. Only jump hosts are shared."""
        return self._open_patiently(machine)

    def _own_key(self) -> Path:
        return paths.state_path(self.env) / "ssh" / "id_ed25519"

    def _record(self, _machines: Iterable[Machine]) -> Path:
        return self.key.with_name("known_hosts")

    def _trust(self, client: paramiko.SSHClient, machine: Machine) -> None:
        name = known_hosts.lookup_name(machine)
        for key in machine.host_keys:
            if entry := paramiko.hostkeys.HostKeyEntry.from_line(f"{name} {key}"):
                client.get_host_keys().add(name, entry.key.get_name(), entry.key)


def _transport(connection: fabric.Connection) -> paramiko.Transport:
    transport: paramiko.Transport | None = connection.transport
    if transport is None:
        raise paramiko.SSHException("the connection closed at once")
    return transport
