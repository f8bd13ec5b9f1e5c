"""Read the output of an attempt from its sandbox on the host, byte for byte, without the lines of the executor."""

from __future__ import annotations

import base64
import re
from typing import NamedTuple

from services.console.errors import AwayError
from services.console.platform import marathon_lists, mesos
from services.console.platform.context import Console
from services.console.platform.mesos import Sandbox
from services.console.runs.run import Attempt

STDOUT, STDERR = STREAMS = ("stdout", "stderr")
CHUNK = 64 * 1024  # bytes; Mesos sends at most 16 pages at once
# The executor shares stderr with the command. Its line may follow an unfinished line of the command.
_MARK = rb"\d\d:\d\d:\d\d\.\d{3} executor: "
_EXECUTOR = re.compile(_MARK + rb"[^\n]*\n")
_UNFINISHED = re.compile(_MARK + rb"[^\n]*\Z")
_MARK_BYTES = len(b"00:00:00.000 executor: ")
_RESTARTED = re.compile(_MARK + rb"the output was longer than")


class GoneError(Exception):
    """The host has no such sandbox: not yet, or no longer."""


class Piece(NamedTuple):
    """Output, and the offset after it. `more`: the file has more now. `gap`: the host has dropped some output."""

    data: bytes
    offset: int
    more: bool = False
    gap: bool = False


async def find(console: Console, attempt: Attempt) -> Sandbox:
    """Return the sandbox of an attempt. Raise GoneError if Mesos does not know its host, and AwayError."""
    agent = next((each for each in await mesos.slaves(console) if each["id"] == attempt.agent), None)
    if agent is None:
        raise GoneError
    return Sandbox(mesos.address(agent), await marathon_lists.framework(console), attempt.task)


async def read(
    console: Console, sandbox: Sandbox, stream: str, offset: int, *, final: bool, lines: bool = False
) -> Piece:
    """Return the next piece of stdout or stderr. Raise GoneError and AwayError.

    `final`: the attempt has ended. `lines`: leave an unfinished line for the next call.
    """
    data, size = await _read(console, sandbox, stream, offset, CHUNK)
    if size < offset:  # the executor has emptied a file that was too large
        return Piece(b"", 0, more=True, gap=True)
    return piece(stream, data, offset, size, final=final, lines=lines)


async def size_of(console: Console, sandbox: Sandbox, stream: str) -> int:
    """Return the bytes in stdout or stderr. Raise GoneError and AwayError."""
    return (await _read(console, sandbox, stream, 0, 1))[1]


async def tail(console: Console, sandbox: Sandbox, stream: str, offset: int, most: int) -> bytes:
    """Return the last whole lines after an offset, at most `most` bytes. Raise GoneError and AwayError."""
    start = max(offset, await size_of(console, sandbox, stream) - most)
    data = (await read(console, sandbox, stream, start, final=True)).data
    return data if start == offset else data.partition(b"\n")[2]


def piece(stream: str, data: bytes, offset: int, size: int, *, final: bool, lines: bool = False) -> Piece:
    """Return what can be shown of the bytes at an offset, in a file of `size` bytes. Pure."""
    more = offset + len(data) < size
    end = len(data)
    if more or not final:
        line_end = data.rfind(b"\n") + 1
        if lines and (line_end or not more):
            end = line_end
        elif stream == STDERR and (unfinished := _UNFINISHED.search(data, line_end)):
            end = unfinished.start()
        elif stream == STDERR and more:  # the chunk may end within a mark
            end = max(line_end, end - _MARK_BYTES)
        if more and end <= 0:  # a line that is longer than a chunk is not the executor's
            end = len(data)
    data = data[:end]
    if stream == STDOUT:
        return Piece(data, offset + end, more)
    return Piece(_EXECUTOR.sub(b"", data), offset + end, more, gap=bool(_RESTARTED.search(data)))


async def _read(console: Console, sandbox: Sandbox, stream: str, offset: int, length: int) -> tuple[bytes, int]:
    """Return bytes of a file, and its size. /files/read would send text, which changes all that is not UTF-8."""
    if console.mesos is None:
        raise AwayError("Mesos", mesos.NO_ACCESS)
    call = {"type": "READ_FILE", "read_file": {"path": sandbox.file(stream), "offset": offset, "length": length}}
    answer = await console.mesos.request("POST", "/api/v1", call, seconds=3, at=sandbox.agent)
    if answer.status == 404:
        raise GoneError
    if answer.status != 200:
        raise AwayError("Mesos", f"{sandbox.agent} answered with status {answer.status}")
    found = answer.document["read_file"]
    return base64.b64decode(found["data"]), int(found["size"])
