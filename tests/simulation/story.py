"""Record what happens in one run, and the violations that the checks find."""

import logging
import traceback
import zlib
from pathlib import Path
from typing import NamedTuple

from simulation.runtime.loop import PROCESS

TRACEBACK = "a daemon logs a traceback"


class Violation(NamedTuple):
    """`kind`: a constant of the check. `app`: TEAM/NAME, or empty."""

    kind: str
    app: str
    detail: str
    at: float


class Story(logging.Handler):
    """`reached`: names of the steps, results and faults that occurred. `digest`: of all lines with their exact time."""

    def __init__(self, loop):
        super().__init__()
        self.lines, self.violations, self.reached, self.digest = [], [], set(), 0
        self._loop = loop

    def note(self, who, text, *, is_detail=False):
        self.lines.append((self._loop.now, who, text, is_detail))
        self.digest = zlib.crc32(f"{self._loop.now} {who} {text}".encode(), self.digest)

    def expect(self, condition, kind, app, detail=""):
        """Record a violation unless the condition holds. The run continues, so one fault hides no other one."""
        if not condition and all(each[:3] != (kind, app, str(detail)) for each in self.violations):
            self.violations.append(Violation(kind, app, str(detail), self._loop.now))
            self.note("VIOLATION", f"{kind}: {app} {detail}")

    def emit(self, record):
        """Take a line of a daemon's log."""
        error = record.exc_info[1] if record.exc_info else None
        self.note(PROCESS.get().host, record.getMessage().partition("\n")[0], is_detail=record.levelno <= logging.INFO)
        if error:
            frames = reversed(traceback.extract_tb(error.__traceback__)[-5:])
            places = " < ".join(f"{Path(each.filename).name}:{each.name}" for each in frames)
            self.expect(False, TRACEBACK, "", f"{error!r} in {places}")

    def text(self, *, details=False):
        shown = (line for line in self.lines if details or not line[3])
        return "\n".join(f"{at:8.3f} {who:<12} {text}" for at, who, text, _ in shown)
