"""Write RecordIO. The scheduler itself only reads it."""

from __future__ import annotations


def encode(record: bytes) -> bytes:
    """Return a record as part of a stream."""
    return b"%d\n%b" % (len(record), record)
