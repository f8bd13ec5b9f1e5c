"""Read the end of a run's output, for a page. The work is bounded, however much the run has printed."""

from __future__ import annotations

import base64
import contextlib
from dataclasses import dataclass

from services.console.errors import AwayError
from services.console.platform.context import Console
from services.console.runs import excerpt, sandbox
from services.console.runs.output import Output, Position
from services.console.runs.run import Run
from services.console.runs.sandbox import STREAMS, GoneError

_BYTES = 64 * 1024  # of each stream
_MOST = 4 * _BYTES  # in all: a run may print faster than it is read, and the log index is read from its start


@dataclass(frozen=True, slots=True)
class Ending:
    """`texts`: by stream, if it has output. `notes` name what is missing."""

    texts: dict[str, str]
    notes: list[str]


async def read(console: Console, run: Run) -> Ending:
    """Return the end of the last attempt's output. Raise ConsoleError and AwayError."""
    if not run.attempts:
        return Ending({}, [])
    starts = await _starts(console, run)
    data, notes = {stream: bytearray() for stream in STREAMS}, []
    if any(starts):
        notes.append(f"This is only the end of the output: the last {_BYTES // 1024} KiB.")
    output = Output(console, run.app, run.id, Position(len(run.attempts) - 1, *starts), follow=False)
    async with contextlib.aclosing(output.documents()) as documents:
        async for document in documents:
            if "note" in document:
                notes.append(document["note"].replace("`", "'"))
            elif "data" in document:
                data[document["stream"]] += base64.b64decode(document["data"])
            if sum(map(len, data.values())) > _MOST:
                notes.append("The output continues after these lines.")
                break
    texts = {}
    for stream, start in zip(STREAMS, starts, strict=True):
        if lines := excerpt.lines_of(bytes(data[stream]), _MOST):
            texts[stream] = "\n".join(lines[1:] if start and lines[1:] else lines)  # the first may be a part
    return Ending(texts, notes)


async def _starts(console: Console, run: Run) -> list[int]:
    try:
        folder = await sandbox.find(console, run.attempts[-1])
        return [max(0, await sandbox.size_of(console, folder, stream) - _BYTES) for stream in STREAMS]
    except (GoneError, AwayError):  # `Output` reports that, and reads the log index
        return [0] * len(STREAMS)
