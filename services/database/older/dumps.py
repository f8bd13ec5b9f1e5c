"""Recognize a dump that is cut off, as release 0.4.0 did."""

from __future__ import annotations

from collections.abc import Sequence
from typing import BinaryIO

from ..engine import FailedError, ends


def check_whole(dump: BinaryIO, first: Sequence[bytes], last: bytes) -> None:
    """Raise FailedError if SQL has a first comment of a dump, but not the last. Kept for release 0.4.0."""
    head, tail = ends(dump)
    if any(each in head for each in first) and last not in tail:
        raise FailedError(f"the dump is cut off: its end lacks `{last.decode()}`")
