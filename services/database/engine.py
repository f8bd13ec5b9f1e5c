"""Define what each kind of database can do, and run its programs."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, BinaryIO, ClassVar

from .content import Content

Words = Sequence[str | Path]
LIVE = Path("/run/database")  # has the socket of the server that applications use
_EDGE = 4096  # bytes at each end of a dump that have its comments


class FailedError(Exception):
    """An expected failure. Its text is for developers."""


@dataclass(frozen=True)
class Engine(ABC):
    """`memory` is the container's limit in MiB. A `place` is the folder with a server's socket."""

    version: str
    memory: int
    password: str = field(repr=False)
    further: tuple[str, ...] = ()
    extensions: tuple[str, ...] = ()
    sort: str = ""
    evicts: bool = True
    stop_signal: ClassVar[int] = signal.SIGTERM

    @property
    def databases(self) -> tuple[str, ...]:
        """Return the names of the databases on this server."""
        return ("app", *self.further)

    @abstractmethod
    def create(self, folder: Path) -> None:
        """Create a folder with an empty database."""

    @abstractmethod
    def server(self, folder: Path, place: Path) -> Words:
        """Prepare a start with the present password, and return its command. Only LIVE listens on the network."""

    @abstractmethod
    def is_ready(self, place: Path) -> bool:
        """Return whether the server answers queries."""

    @abstractmethod
    def client(self, place: Path = LIVE) -> Words:
        """Return the command of the client, with the application's login."""

    @abstractmethod
    def export(self) -> None:
        """Write a dump to standard output."""

    @abstractmethod
    def load(self, dump: BinaryIO, folder: Path) -> Content:
        """Create a folder from a dump, and return what it has."""

    @abstractmethod
    def copy(self, folder: Path) -> None:
        """Create a folder with a consistent copy of the running database."""

    def tables(self, _database: str, _place: Path, /) -> list[str]:
        """Return the names of the application's tables."""
        return []

    def upgrade(self, old: Path, _version: str, folder: Path, /) -> None:
        """Create a folder from that of an older version, which stays usable."""
        shutil.copytree(old, folder)

    @contextmanager
    def running(self, folder: Path, place: Path, log: BinaryIO | None = None) -> Iterator[subprocess.Popen[bytes]]:
        """Run a server for the time of the block, which starts when it is ready."""
        with subprocess.Popen(self.server(folder, place), stdin=subprocess.DEVNULL, stdout=log, stderr=log) as server:
            try:
                while not self.is_ready(place):
                    if server.poll() is not None:
                        raise FailedError(f"the server {ending(server.returncode)} while it started")
                    time.sleep(0.1)
                yield server
            finally:
                server.send_signal(self.stop_signal)

    @contextmanager
    def private(self, folder: Path) -> Iterator[Path]:
        """Run a server that no application can reach, and yield its place. Show its log only if it fails."""
        with tempfile.TemporaryDirectory() as place, Path(place, "log").open("a+b") as log:
            server = None
            try:
                with self.running(folder, Path(place), log) as server:
                    yield Path(place)
            finally:
                if server is None or server.returncode:
                    os.write(2, ends(log)[1])
            if server.returncode:
                raise FailedError(f"the server {ending(server.returncode)}")


def ending(status: int) -> str:
    """Return how a program has failed."""
    return "was killed, probably for lack of `memory`" if status == -signal.SIGKILL else f"exited with status {status}"


def run(words: Words, given: Iterable[bytes] = (), *, shown: bool = False, into: IO[bytes] | None = None) -> None:
    """Run a program with this input. Its errors are always shown. Raise FailedError."""
    output = None if shown else into or subprocess.DEVNULL
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=output)
    assert process.stdin  # noqa: S101 - a pipe
    with suppress(BrokenPipeError), process.stdin:  # its status tells why it has stopped reading
        try:
            process.stdin.writelines(given)
        except FailedError:  # the program would add its own error, about the end of the input
            process.kill()
            process.wait()
            with suppress(BrokenPipeError):
                process.stdin.close()
            raise
    if process.wait():
        raise FailedError(f"{Path(words[0]).name} {ending(process.returncode)}")


def reply(words: Words, given: Iterable[bytes]) -> bytes:
    """Return the output of a program for this input. Raise FailedError."""
    with tempfile.TemporaryFile() as output:
        run(words, given, into=output)
        output.seek(0)
        return output.read()


def output_of(words: Words) -> str:
    """Return the output of a talkative program. If it fails, show the end of that, and raise FailedError."""
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", check=False)
    if done.returncode:
        last = (done.stdout + done.stderr).splitlines()[-15:]
        print(*last, sep="\n", file=sys.stderr)
        raise FailedError(f"{Path(words[0]).name} {ending(done.returncode)}")
    return done.stdout


def answers(words: Words, text: bytes) -> bool:
    """Return whether a program prints this text."""
    return text in subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, check=False).stdout


def ends(file: BinaryIO) -> tuple[bytes, bytes]:
    """Return the first and the last bytes of a file."""
    size = os.fstat(file.fileno()).st_size
    return os.pread(file.fileno(), _EDGE, 0), os.pread(file.fileno(), _EDGE, max(0, size - _EDGE))
