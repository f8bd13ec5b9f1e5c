"""Run programs on the operator's machine: with argument lists, captured output and a time limit, without a shell."""

from __future__ import annotations

import os
import signal
import subprocess
import threading
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bootstrap.base.errors import OperatorError

Progress = Callable[[str, str], None]  # (node, artifact or "", message)
NOT_FOUND, TIMED_OUT = 127, 124  # exit statuses, as shells and coreutils' `timeout` have them
_END_SECONDS = 10.0  # from SIGTERM, on which a program may clean up, to SIGKILL
_PIPE = subprocess.PIPE


@dataclass(frozen=True, slots=True)
class Result:
    """The result of a program here, or of a command on a node. `name` is the program or the node.

    `out` and `err` are text; invalid bytes are replaced.
    """

    name: str
    status: int
    out: str
    err: str

    @property
    def ok(self) -> bool:
        """Return whether the exit status is 0."""
        return self.status == 0

    @property
    def timed_out(self) -> bool:
        """Return whether it reached the time limit."""
        return self.status == TIMED_OUT

    @property
    def cause(self) -> str:
        """Return why it failed if output or status prove it, else ""."""
        if self.timed_out:
            return "it did not finish in time"
        return "a file system is full" if "No space left on device" in self.out + self.err else ""

    def tail(self, count: int = 15) -> tuple[str, ...]:
        """Return the last lines of both outputs, errors last, for an error message."""
        return tuple(line for line in (*self.out.splitlines(), *self.err.splitlines()) if line.strip())[-count:]

    def require(
        self, kind: type[OperatorError], what: str, *, where: str = "", next_step: str = "", lines: int = 15
    ) -> None:
        """Raise an error of this kind with the last lines, unless the exit status is 0."""
        if not self.ok:
            next_step = next_step or "correct what the lines report, then run the same command again"
            raise kind(what, where=where, lines=self.tail(lines), cause=self.cause, next_step=next_step)


class StoppedError(Exception):
    """The work was stopped: another step failed, or the operator interrupted the run."""


class Programs:
    """The programs of some work, which can be stopped together. `whole` is the work that it is a part of."""

    def __init__(self, whole: Programs | None = None) -> None:
        self._whole = whole
        self._lock = threading.RLock()  # a signal may interrupt the thread that holds it
        self._running: set[subprocess.Popen[Any]] = set()
        self._stopped = False

    def stop(self) -> None:
        """Ask all running programs to stop, and reject new ones. Do not wait."""
        self._stopped = True
        self.interrupt()

    def interrupt(self) -> None:
        """Ask all running programs to stop. Do not wait."""
        with self._lock:
            for child in self._running:
                _terminate(child)

    def check(self) -> None:
        """Raise StoppedError if this work, or the whole that it is a part of, was stopped."""
        if self._stopped:
            raise StoppedError
        if self._whole is not None:
            self._whole.check()

    def start(self, argv: Sequence[str], options: Mapping[str, Any]) -> subprocess.Popen[Any]:
        """Start a program that `stop` can stop. Raise StoppedError if the work was stopped.

        `stop` waits meanwhile: a run exits right after it, and a program that is just starting must not survive.
        """
        with ExitStack() as locks:
            works = [self]
            while works[-1]._whole is not None:
                works.append(works[-1]._whole)
            for work in works:
                locks.enter_context(work._lock)
            self.check()
            child = subprocess.Popen(list(argv), **options)
            for work in works:
                work._running.add(child)
        return child

    def remove(self, child: subprocess.Popen[Any]) -> None:
        """Forget a program that has exited."""
        if self._whole is not None:
            self._whole.remove(child)
        with self._lock:
            self._running.discard(child)


ALL = Programs()
current: ContextVar[Programs] = ContextVar("programs", default=ALL)


@contextmanager
def not_stopped_early() -> Iterator[None]:
    """Let the programs inside the block finish, even if another step fails."""
    token = current.set(Programs())
    try:
        yield
    finally:
        current.reset(token)


@contextmanager
def started(argv: Sequence[str], **options: Any) -> Iterator[subprocess.Popen[Any]]:
    """Start a program with these options of Popen. It is stopped at the end of the block, or with its work.

    Raise StoppedError if the work was stopped.
    """
    programs = current.get()
    with programs.start(argv, options) as child:
        try:
            yield child
        finally:
            _stop(child)
            programs.remove(child)
    programs.check()


def _terminate(child: subprocess.Popen[Any]) -> None:
    with suppress(PermissionError):  # sudo runs as root, so its program finishes
        _signal(child, signal.SIGTERM)


def _signal(child: subprocess.Popen[Any], number: signal.Signals) -> None:
    """Send a signal to a program. If it has its own process group, the programs that it started get it as well."""
    if child.poll() is not None:
        return
    with suppress(ProcessLookupError):
        if os.getpgid(child.pid) == child.pid:
            os.killpg(child.pid, number)
        else:
            child.send_signal(number)


def _stop(child: subprocess.Popen[Any]) -> None:
    if child.poll() is None:
        _terminate(child)
        try:
            child.wait(_END_SECONDS)
        except subprocess.TimeoutExpired:
            _signal(child, signal.SIGKILL)


def run(
    argv: Sequence[str],
    *,
    stdin: bytes | None = None,
    timeout: float = 60,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
    with_children: bool = False,
) -> Result:
    """Run `argv` for at most `timeout` seconds. Never raise for a failure of the program.

    `with_children`: what stops it also stops the programs that it started. It cannot ask questions on the terminal.
    """
    group = 0 if with_children else None
    try:
        with started(argv, stdin=_PIPE, stdout=_PIPE, stderr=_PIPE, env=env, cwd=cwd, process_group=group) as child:
            try:
                out, err = child.communicate(stdin or b"", timeout)
            except subprocess.TimeoutExpired:
                _signal(child, signal.SIGKILL)
                raise
    except FileNotFoundError:
        return Result(argv[0], NOT_FOUND, "", f"{argv[0]}: not found")
    except subprocess.TimeoutExpired as expired:
        errors = _text(expired.stderr) + f"\n{argv[0]}: not finished after {timeout:g} s"
        return Result(argv[0], TIMED_OUT, _text(expired.stdout), errors)
    return Result(argv[0], child.returncode, _text(out), _text(err))


def stream(
    argv: Sequence[str], on_line: Callable[[str], None], *, timeout: float, env: Mapping[str, str] | None = None
) -> Result:
    """Run `argv` with both outputs merged. Pass every line to `on_line`, and return the last 400 lines."""
    expired = threading.Event()
    lines: deque[str] = deque(maxlen=400)
    try:
        with started(argv, stdin=subprocess.DEVNULL, stdout=_PIPE, stderr=subprocess.STDOUT, env=env) as child:

            def end() -> None:
                expired.set()
                child.kill()

            watchdog = threading.Timer(timeout, end)
            watchdog.daemon = True
            watchdog.start()
            try:
                for raw in child.stdout or ():
                    lines.append(_text(raw).rstrip())
                    on_line(lines[-1])
                child.wait()
            finally:
                watchdog.cancel()
    except FileNotFoundError:
        return Result(argv[0], NOT_FOUND, "", f"{argv[0]}: not found")
    if expired.is_set():
        return Result(argv[0], TIMED_OUT, "\n".join(lines), f"{argv[0]}: not finished after {timeout:g} s")
    return Result(argv[0], child.returncode, "\n".join(lines), "")


def _text(raw: bytes | None) -> str:
    return (raw or b"").decode("utf-8", "replace")
