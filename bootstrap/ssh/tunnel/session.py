"""Log in at a node, and start `streams.py` there. Everything here blocks."""

from __future__ import annotations

import shlex
import socket
import time
from pathlib import Path

import paramiko

from bootstrap.base.errors import UnreachableError
from bootstrap.ssh import errors as ssh_errors
from bootstrap.ssh.connections import _Unrecorded
from bootstrap.ssh.tunnel import streams
from bootstrap.topology.model import Machine

_BROKEN = (OSError, EOFError, paramiko.SSHException)
_SECONDS = 30  # of silence, after which the node or the way to it is gone
_WINDOW = 4 * streams.WINDOW


class Session:
    """The pipe to the program on a node. Creating it raises OperatorError."""

    def __init__(self, connections: _Unrecorded, machine: Machine) -> None:
        self.machine = machine
        try:
            self._connection = connections.another(machine)
            try:
                self._start()
            except BaseException:
                self.close()
                raise
        except _BROKEN as error:
            raise ssh_errors.lost(machine, error) from error

    def _start(self) -> None:
        transport = self._connection.transport
        if isinstance(transport.sock, socket.socket):
            transport.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._channel: paramiko.Channel = transport.open_session(window_size=_WINDOW, timeout=_SECONDS)
        self._channel.settimeout(_SECONDS * self.machine.slowness)
        source = Path(streams.__file__).read_bytes()
        loader = f"import sys; exec(sys.stdin.buffer.read({len(source)}))"
        begun = time.monotonic()
        self._channel.exec_command(shlex.join(["python3", "-I", "-S", "-c", loader, "utopia-tunnel"]))
        self.round_trip = time.monotonic() - begun
        self.send(source)
        said = b""
        while not said.endswith(streams.GREETING):  # the user's shell may print something first
            if not (part := self._channel.recv(4096)):
                raise self._not_started(said + self._channel.recv_stderr(4096))
            said = said[-4096:] + part

    def receive(self) -> bytes:
        """Return the next bytes, or none if the connection is lost."""
        try:
            return self._channel.recv(1 << 18)
        except _BROKEN:
            return b""

    def send(self, data: bytes) -> None:
        """Send bytes. If that fails, the receiver finds the channel closed."""
        try:
            self._channel.sendall(data)
        except _BROKEN:
            self.close()

    def output(self, command: str) -> str:
        """Return the output of a shell command, run without sudo. Raise OperatorError."""
        try:
            with self._channel.get_transport().open_session(timeout=_SECONDS) as channel:
                channel.settimeout(_SECONDS)
                channel.exec_command(shlex.join(["sh", "-c", f"echo {streams.GREETING.decode()}{command}"]))
                return bytes(channel.makefile("rb").read()).partition(streams.GREETING)[2].decode(errors="replace")
        except _BROKEN as error:
            raise ssh_errors.lost(self.machine, error) from error

    def close(self) -> None:
        """Close the connection, which ends the program."""
        self._connection.transport.close()

    def _not_started(self, said: bytes) -> UnreachableError:
        return UnreachableError(
            f"{self.machine.node} accepts the SSH login, but does not start python3",
            where=ssh_errors.where(self.machine),
            lines=said.decode(errors="replace").splitlines()[-3:],
            cause="connections to its services need Python there, and a login that may run commands",
            next_step=f"bootstrap ssh {self.machine.node} -- python3 --version",
        )
