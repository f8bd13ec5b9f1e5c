"""Read and write streams that have JSON lines between blocks of bytes."""

from __future__ import annotations

import io
import json
from collections.abc import Generator, Iterator, Mapping
from typing import IO, Any


def line(document: Mapping[str, Any]) -> bytes:
    """Return a line of a stream."""
    return json.dumps(document).encode() + b"\n"


def as_file(blocks: Iterator[bytes]) -> IO[bytes]:
    """Return a file with this content. Closing it closes a generator."""
    return io.BufferedReader(_Blocks(blocks))


class _Blocks(io.RawIOBase):
    def __init__(self, blocks: Iterator[bytes]) -> None:
        self._blocks, self._rest = blocks, memoryview(b"")

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        rest = self._rest or memoryview(next(filter(None, self._blocks), b""))
        size = min(len(buffer), len(rest))
        buffer[:size], self._rest = rest[:size], rest[size:]
        return size

    def close(self) -> None:
        if isinstance(self._blocks, Generator):
            self._blocks.close()
        super().close()
