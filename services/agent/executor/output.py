"""Write a task's output to the sandbox, and again line by line for the log shipper.

The second copy has the format of Docker's json-file log: each line with its time and the task's names, in
`FOLDER/NAME`, with rotation. A task never waits for a shipper and never fails because of a full disk. Lines that do
not fit are dropped, and a later line has their number.
"""

from __future__ import annotations

import json
import os
import select
import threading
import time
from collections.abc import Mapping
from pathlib import Path

FOLDER, NAME = ".log", "lines-json.log"
LARGEST = 10 * 2**20  # bytes per file; one older file is kept
PIECE = 16 * 1024  # longer lines are split; only the last piece has a newline
NAMES = ("MARATHON_APP_ID", "MARATHON_APP_VERSION", "MESOS_TASK_ID")
END_SECONDS = 2.0  # then stop waiting, if background processes of the task hold the output open


class Output:
    """Both streams of a task. Pass `files` to the process, call `begin` when it runs and `end` after its exit."""

    def __init__(self, environment: Mapping[str, str], sandbox: Path, targets: tuple[int, int] = (1, 2)) -> None:
        attributes = {name: environment[name] for name in NAMES if name in environment}
        self._lines = _Lines(sandbox / FOLDER / NAME, attributes)
        self._ends = [(targets[0], "stdout", *os.pipe()), (targets[1], "stderr", *os.pipe())]
        self._threads = [
            threading.Thread(target=self._copy, args=(source, target, stream), daemon=True)
            for target, stream, source, _ in self._ends
        ]

    @property
    def files(self) -> tuple[int, int]:
        """Return standard output and error for the process."""
        return self._ends[0][3], self._ends[1][3]

    def begin(self) -> None:
        """Close our copies, so that the end of the process can be seen."""
        self._close()
        for thread in self._threads:
            thread.start()

    def abandon(self) -> None:
        """Close everything if the process did not start."""
        self._close()
        for _, _, source, _ in self._ends:
            os.close(source)

    def end(self) -> None:
        """Wait until all output is written."""
        deadline = time.monotonic() + END_SECONDS
        for thread, (_, _, source, _) in zip(self._threads, self._ends, strict=True):
            while thread.is_alive() and (time.monotonic() < deadline or _has_no_writer(source)):
                thread.join(0.05)

    def _close(self) -> None:
        for _, _, _, end in self._ends:
            os.close(end)

    def _copy(self, source: int, target: int, stream: str) -> None:
        rest = b""
        while data := os.read(source, 65536):
            write_what_fits(target, data)
            *whole, rest = (rest + data).split(b"\n")
            pieces = [piece for line in whole for piece in _pieces(line + b"\n")]
            while len(rest) >= PIECE:
                pieces.append(rest[:PIECE])
                rest = rest[PIECE:]
            self._lines.add(stream, pieces)
        self._lines.add(stream, [rest] if rest else [])
        os.close(source)


class _Lines:
    """The file with the lines of both streams."""

    def __init__(self, path: Path, attributes: Mapping[str, str]) -> None:
        self._path = path
        self._attributes = json.dumps(attributes, separators=(",", ":"))
        self._lock = threading.Lock()
        self._file = -1
        self._size = 0
        self._lost = 0
        self._last = 0

    def add(self, stream: str, pieces: list[bytes]) -> None:
        """Write all pieces at once, so that no line is torn."""
        if not pieces:
            return
        with self._lock:
            data = "".join(self._told(stream, piece) for piece in pieces).encode()
            try:
                if self._lost:
                    data = (
                        self._told("stderr", b"%d lines were lost: no space for the log\n" % self._lost).encode() + data
                    )
                self._append(data)
                self._lost = 0
            except OSError:
                self._lost += len(pieces)

    def _told(self, stream: str, piece: bytes) -> str:
        # Never use a time twice: it identifies the line.
        self._last = max(self._last + 1, time.time_ns())
        seconds, rest = divmod(self._last, 10**9)
        moment = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(seconds)) + f".{rest:09d}Z"
        text = json.dumps(piece.decode(errors="replace"))
        return f'{{"log":{text},"stream":"{stream}","attrs":{self._attributes},"time":"{moment}"}}\n'

    def _append(self, data: bytes) -> None:
        if self._file >= 0 and self._size + len(data) > LARGEST and self._size:
            os.close(self._file)
            self._file = -1
            self._path.replace(f"{self._path}.1")
        if self._file < 0:
            self._path.parent.mkdir(mode=0o700, exist_ok=True)
            self._file = os.open(self._path, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC, 0o600)
            self._size = os.fstat(self._file).st_size
        before = self._size
        written = os.write(self._file, data)
        self._size += written
        if written < len(data):  # the disk is full: remove the incomplete line
            os.ftruncate(self._file, before)
            self._size = before
            raise OSError("no space")


def _pieces(line: bytes) -> list[bytes]:
    return [line[start : start + PIECE] for start in range(0, len(line), PIECE)]


def _has_no_writer(source: int) -> bool:
    """Return whether this pipe will end. Then only a busy machine delays its reader."""
    pipe = select.poll()
    pipe.register(source, 0)
    return any(event & select.POLLHUP for _, event in pipe.poll(0))


def write_what_fits(target: int, data: bytes) -> None:
    """Write as much as fits."""
    while data:
        try:
            data = data[os.write(target, data) :]
        except OSError:
            return
