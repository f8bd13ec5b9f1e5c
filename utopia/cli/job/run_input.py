"""Find out what standard input has for a run, on any system."""

from __future__ import annotations

import os
import sys

from utopia.cli.job.input_kinds import DATA, NOTHING

__all__ = ["DATA", "NOTHING", "WAIT_SECONDS", "offered"]

WAIT_SECONDS = 1.0


def offered(seconds: float | None, *, terminal: bool = False) -> str:
    """Return what standard input has, without reading it. Wait up to `seconds` for a pipe."""
    if sys.platform == "win32":  # there, only the size of a file or of a pipe's content is known
        return DATA if os.fstat(0).st_size else NOTHING
    from utopia.cli.job import streams

    return streams.offered(seconds, terminal=terminal)
