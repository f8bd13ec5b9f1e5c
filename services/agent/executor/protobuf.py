"""Read protobuf messages without their definition: enough for the agent's notes about a container."""

from __future__ import annotations

import struct
from collections.abc import Iterator

VARINT, DOUBLE, BYTES, FLOAT = 0, 1, 2, 5


class DamagedError(ValueError):
    """The bytes are not a protobuf message."""


def fields(message: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield (number, content) of each field in order. Skip integers: no caller needs them."""
    at = 0
    while at < len(message):
        key, at = _varint(message, at)
        kind = key & 7
        if kind == VARINT:
            _, at = _varint(message, at)
            continue
        if kind == BYTES:
            size, at = _varint(message, at)
        elif kind in {DOUBLE, FLOAT}:
            size = 8 if kind == DOUBLE else 4
        else:
            raise DamagedError(f"unknown wire type {kind} at byte {at}")
        if at + size > len(message):
            raise DamagedError(f"a field of {size} bytes at byte {at} of {len(message)}")
        yield key >> 3, message[at : at + size]
        at += size


def double(content: bytes) -> float:
    """Return the number in a field of type double."""
    return float(struct.unpack("<d", content)[0])


def _varint(message: bytes, at: int) -> tuple[int, int]:
    """Return the integer at `at` and the position after it."""
    value = 0
    for shift, byte in enumerate(message[at : at + 10]):
        value |= (byte & 0x7F) << (7 * shift)
        if byte < 0x80:
            return value, at + shift + 1
    raise DamagedError(f"an integer without end at byte {at}")
