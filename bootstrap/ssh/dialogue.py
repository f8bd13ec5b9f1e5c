"""Exchange lines with a script that runs as root on a node, over an SSH connection of its own."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

import paramiko

from bootstrap.base import pace
from bootstrap.base.errors import OperatorError
from bootstrap.ssh import errors as ssh_errors
from bootstrap.ssh import sudo_password
from bootstrap.ssh.connections import CONNECT_SECONDS
from bootstrap.ssh.hosts import Hosts
from bootstrap.topology.model import Machine

_ANSWER_SECONDS = 30.0
_BROKEN = (OSError, EOFError, paramiko.SSHException)


class Dialogue:
    """A running bash script. Its input ends when this object is closed, or when this process dies."""

    def __init__(self, env: str, machines: Sequence[Machine], node: str, script: str) -> None:
        self._hosts = Hosts(env, machines)
        try:
            self._hosts.become_root(node)
            self._machine = next(machine for machine in machines if machine.node == node)
            self._start(script)
        except OperatorError:
            self.close()
            raise

    def ask(self, text: bytes) -> str:
        """Send text, and return the next line of the script; "" if it has exited. Raise UnreachableError."""
        try:
            self._channel.settimeout(pace.for_answer(_ANSWER_SECONDS, self._machine.node))
            self._channel.sendall(text)
            return bytes(self._lines.readline()).decode(errors="replace").rstrip("\n")
        except _BROKEN as error:
            raise ssh_errors.lost(self._machine, error) from error

    def close(self) -> None:
        """Close the connection."""
        self._hosts.close()

    def _start(self, script: str) -> None:
        machine = self._machine
        words, password = ["bash", "-c", script], b""
        if machine.user != "root" and machine.sudo_password:
            words, password = [*sudo_password.AS_ROOT, *words], sudo_password.before_input(machine.sudo_password)
        elif machine.user != "root":
            words = ["sudo", "-n", *words]
        seconds = pace.for_answer(CONNECT_SECONDS, machine.node)
        try:
            self._channel = self._hosts.connections.session(machine, seconds)
            self._channel.settimeout(_ANSWER_SECONDS)
            self._channel.exec_command(shlex.join(words))
            self._channel.sendall(password)
        except _BROKEN as error:
            raise ssh_errors.lost(machine, error) from error
        self._lines = self._channel.makefile("rb")
