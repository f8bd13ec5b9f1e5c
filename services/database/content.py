"""Describe what a dump has put into a new folder."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Content:
    """`tables`: the number of rows, by database and table. Redis has `keys` instead.

    `is_whole`: the file shows that its program has finished, so it may be that of an empty database.
    """

    tables: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    notes: Sequence[str] = ()
    is_whole: bool = True
    keys: int | None = None
