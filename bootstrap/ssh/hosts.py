"""Run commands and copy files on many machines at once, and keep every result.

Commands run through a channel of our own connection. Fabric's `run` reads its input one character at a time, which
is too slow for archives.
"""

from __future__ import annotations

import io
import shlex
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import IO, Protocol, TypeVar

import paramiko

from bootstrap.base import many, pace
from bootstrap.base.errors import OperatorError, UnreachableError
from bootstrap.base.process import Result
from bootstrap.ssh import config as ssh_config
from bootstrap.ssh import errors as ssh_errors
from bootstrap.ssh import file_tree, sudo_password
from bootstrap.ssh.connections import CONNECT_SECONDS, Connections
from bootstrap.topology.model import Machine

AT_ONCE = 32  # concurrent connections; each costs about 0.1 s of this machine's CPU
KEEP_OPEN = 64  # with more nodes than this, connections are closed after each command
_CHUNK = 1 << 18
_LAST_INPUT_SECONDS = 1.0  # limited, because the source of the input may be silent

T = TypeVar("T")
_OnLine = Callable[[str], None]


class _Input(Protocol):
    def read(self, size: int, /) -> bytes: ...


class Hosts:
    """Connections to the machines of one environment. They are opened on first use and kept."""

    def __init__(self, env: str, machines: Iterable[Machine]) -> None:
        self.env = env
        self._machines = {machine.node: machine for machine in machines}
        self._locks = {node: threading.RLock() for node in self._machines}
        self._roots: set[str] = set()
        self.connections = Connections(env, self._machines.values())

    @property
    def nodes(self) -> tuple[str, ...]:
        """Return the nodes that have a machine."""
        return tuple(self._machines)

    def run(
        self,
        node: str,
        command: str,
        *,
        sudo: bool = False,
        stdin: bytes | str | IO[bytes] | None = None,
        timeout: float = 60,
        on_line: _OnLine | None = None,
    ) -> Result:
        """Run a shell command. The remote side stops it after `timeout` seconds (status 124).

        `on_line` gets each line of the output as it arrives; the result then has none.
        Pass secrets through `stdin`, never in `command`: the machine's process list shows it.
        """
        machine = self._machine(node)
        timeout *= max(machine.slowness, pace.slowness(node))
        words = ["timeout", "-k", "5", f"{timeout:g}", "sh", "-c", command]
        source: _Input | None = _stream(stdin)
        if sudo and machine.user != "root":
            if machine.sudo_password:
                self.become_root(node)
                words = [*sudo_password.AS_ROOT, *words]
                source = _After(sudo_password.before_input(machine.sudo_password), source)
            else:
                words = ["sudo", "-n", *words]
        return self._execute(machine, shlex.join(words), source, timeout, on_line)

    def become_root(self, node: str) -> None:
        """Check that commands can run as root, once per host. Raise UnreachableError or SudoError."""
        machine = self._machine(node)
        if node in self._roots:
            return
        if machine.user == "root":
            result = self._execute(machine, "true", None, CONNECT_SECONDS)
        elif machine.sudo_password:
            password = f"{sudo_password.of(machine.sudo_password)}\n".encode()
            result = self._execute(machine, sudo_password.PROBE, io.BytesIO(password), CONNECT_SECONDS)
        else:
            result = self._execute(machine, "sudo -n true", None, CONNECT_SECONDS)
        if not result.ok:
            raise ssh_errors.no_root(machine, result.status, result.tail(3))
        self._roots.add(node)

    def _execute(
        self, machine: Machine, command: str, stdin: _Input | None, timeout: float, on_line: _OnLine | None = None
    ) -> Result:
        node = machine.node
        with self._locks[node]:
            try:
                channel = self.connections.session(machine, pace.for_answer(CONNECT_SECONDS))
                seconds = timeout + pace.for_answer(CONNECT_SECONDS, node)
                status, out, err = _execute(channel, command, stdin, seconds, on_line)
            except (OSError, EOFError, paramiko.SSHException) as error:
                self.connections.drop(node)
                raise ssh_errors.lost(machine, error) from error
            finally:
                if len(self._machines) > KEEP_OPEN:
                    self.connections.drop(node)
        return Result(node, status, out.decode(errors="replace"), err.decode(errors="replace"))

    def run_all(
        self,
        command: str,
        nodes: Iterable[str] | None = None,
        *,
        sudo: bool = False,
        stdin: bytes | str | None = None,
        timeout: float = 60,
    ) -> dict[str, Result | OperatorError]:
        """Run the same command on many nodes (None: all) at once. Return a result or an error per node."""
        chosen = self.nodes if nodes is None else nodes
        return self.each(chosen, lambda node: self.run(node, command, sudo=sudo, stdin=stdin, timeout=timeout))

    def each(self, nodes: Iterable[str], work: Callable[[str], T]) -> dict[str, T | OperatorError]:
        """Call `work(node)` for many nodes, at most AT_ONCE at a time. An expected error is that node's result."""
        return many.each(nodes, work, OperatorError, at_once=AT_ONCE)

    def put_tree(
        self,
        node: str,
        files: Mapping[str, tuple[bytes, int]],
        *,
        first: str = "",
        then: str = "",
        timeout: float = 120,
    ) -> Result:
        """Copy files (absolute path -> content, mode; owner root), each moved by a rename, in one round trip.

        `first` runs before and may `exit`. `then` runs after and finds the changed paths in `$changed`.
        Raise UnreachableError. A failed command is in the result; `file_tree.changed_of(result.out)` has the changes.
        """
        command = f"set -eu\n{first}\n{file_tree.UNPACK}{then}"
        return self.run(node, command, sudo=True, stdin=file_tree.pack(files), timeout=timeout)

    def put_file(self, node: str, source: Path, path: str, *, mode: int = 0o644, timeout: float = 600) -> Result:
        """Copy one large file, and move it to its place by a rename."""
        draft, final = shlex.quote(f"{path}.utopia-new"), shlex.quote(path)
        command = (
            f'set -eu; umask 022; mkdir -p "$(dirname {final})"; cat > {draft}; '
            f'[ "$(stat -c %s {draft})" = {source.stat().st_size} ]; chmod {mode:o} {draft}; mv -fT {draft} {final}'
        )
        with source.open("rb") as stream:
            return self.run(node, command, sudo=True, stdin=stream, timeout=timeout)

    def write_ssh_config(self) -> Path:
        """Write state/<env>/ssh/config for OpenSSH, scp and Testinfra."""
        return ssh_config.write(self.env, self._machines.values(), self.connections.key, self.connections.known)

    def close(self) -> None:
        """Close all connections."""
        self.connections.close()

    def __enter__(self) -> Hosts:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    def _machine(self, node: str) -> Machine:
        try:
            return self._machines[node]
        except KeyError:
            raise UnreachableError(
                f"node {node} has no machine",
                where=f"environment {self.env}",
                cause="it was not created yet, or was removed",
                next_step=f"bootstrap cluster --env {self.env} --only machines",
            ) from None


class _After:
    """A stream with some bytes in front of it."""

    def __init__(self, first: bytes, then: _Input | None) -> None:
        self._first, self._then = first, then

    def read(self, size: int, /) -> bytes:
        if self._first:
            first, self._first = self._first, b""
            return first
        return self._then.read(size) if self._then else b""


def _stream(stdin: bytes | str | IO[bytes] | None) -> IO[bytes] | None:
    if isinstance(stdin, str):
        return io.BytesIO(stdin.encode())
    return io.BytesIO(stdin) if isinstance(stdin, bytes) else stdin


def _execute(
    channel: paramiko.Channel, command: str, stdin: _Input | None, seconds: float, on_line: _OnLine | None = None
) -> tuple[int, bytes, bytes]:
    """Run a command. Input, errors and output have a thread each, so no full buffer can block the others."""
    deadline = time.monotonic() + seconds
    feeder = threading.Thread(target=_feed, args=(channel, stdin), daemon=True)
    try:
        channel.settimeout(seconds)
        channel.exec_command(command)
        err = io.BytesIO()
        drain = threading.Thread(target=_drain_errors, args=(channel, err), daemon=True)
        feeder.start()
        drain.start()
        out = io.BytesIO()
        if on_line is None:
            out.writelines(iter(partial(channel.recv, _CHUNK), b""))
        else:
            for line in channel.makefile("rb"):
                on_line(bytes(line).decode(errors="replace").rstrip("\n"))
        drain.join(max(0.0, deadline - time.monotonic()))
        if not channel.status_event.wait(max(0.0, deadline - time.monotonic())):
            raise TimeoutError(f"no answer within {seconds:g} s")
        if channel.exit_status < 0:
            raise paramiko.SSHException("the connection was lost while a command was running")
        return channel.exit_status, out.getvalue(), err.getvalue()
    finally:
        with suppress(EOFError):  # the connection has ended, and the channel with it
            channel.close()
        if feeder.is_alive():  # sshd gives the channel's number to the next command, which must not get this input
            feeder.join(_LAST_INPUT_SECONDS)


def _feed(channel: paramiko.Channel, stdin: _Input | None) -> None:
    try:
        while stdin is not None and (chunk := stdin.read(_CHUNK)):
            channel.sendall(chunk)
        channel.shutdown_write()
    except (OSError, EOFError):
        return  # the command exited without reading its input; its exit status shows whether that is an error


def _drain_errors(channel: paramiko.Channel, into: IO[bytes]) -> None:
    with suppress(OSError):  # the reader of the output gets the same error and reports it
        into.writelines(iter(partial(channel.recv_stderr, _CHUNK), b""))
