"""Give the snapshot of a newer Redis or of Valkey an older signature. Redis then rejects only content that it lacks."""

from __future__ import annotations

import os
import re
from pathlib import Path

_FORMATS = {"7": 10, "8": 12}
_POLYNOMIAL = 0x95AC9329AC4BC9B5  # of Redis's CRC-64, whose highest bit is the constant term


def relabel(path: Path, version: str) -> str:
    """Return the server that wrote a newer format, or an empty text.

    The checksum changes only by the effect of the signature, so damage still shows.
    """
    with path.open("r+b") as file:
        old, new = file.read(9), b"REDIS%04d" % _FORMATS[version]
        if not re.fullmatch(rb"REDIS\d{4}|VALKEY\d{3}", old) or old <= new:
            return ""
        end = file.seek(-8, os.SEEK_END)
        if end > len(old) and (checksum := int.from_bytes(file.read(), "little")):  # 0 stands for none
            for at, (before, after) in enumerate(zip(old, new, strict=True)):
                checksum ^= _after_zeros(before ^ after, end - at)
            file.seek(end)
            file.write(checksum.to_bytes(8, "little"))
        file.seek(0)
        file.write(new)
    return "Valkey" if old.startswith(b"VALKEY") else "a newer Redis"


def _after_zeros(checksum: int, count: int) -> int:
    """Return the checksum after this many zero bytes, each of which multiplies it by x to the eighth."""
    factor = 1 << (63 - 8)
    while count:
        checksum = _product(checksum, factor) if count & 1 else checksum
        factor, count = _product(factor, factor), count >> 1
    return checksum


def _product(first: int, second: int) -> int:
    result = 0
    for bit in reversed(range(64)):
        result ^= second if first >> bit & 1 else 0
        second = second >> 1 ^ (_POLYNOMIAL if second & 1 else 0)
    return result
