"""Remember the last result of each part of the suites, and the code that it tested."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from inputs import Snapshot
from parts import SUPPLIED

OK, FAILED, SKIPPED, UNSUPPLIED = "ok", "FAILED", "SKIPPED tests", "needs supplied programs"
NOT_RUN, OUTDATED, DAMAGED = "not run", "ran on other code", "has a damaged result"


class Result(NamedTuple):
    """The result of a part."""

    part: str
    seconds: float = 0
    verdict: str = NOT_RUN


def verdict(part: str, status: int, output: str) -> str:
    """Judge a part by its exit status and pytest's summary. A skip is no pass."""
    if status:
        return FAILED
    if re.search(r"\b\d+ (skipped|xfailed)\b.* in [\d.]+s", re.sub(r"\x1b\[[\d;]*m", "", output)):
        return UNSUPPLIED if part in SUPPLIED else SKIPPED
    return OK


def write(folder: Path, result: Result, code: Snapshot, reads: Sequence[str] = ()) -> None:
    """Store a result for this code. `reads`: patterns of the tests and pages that the part has read."""
    tested = {"code": code.fingerprint(result.part, reads), "reads": reads}
    draft = folder / f"{result.part}.new"
    draft.write_text(json.dumps({"seconds": result.seconds, "verdict": result.verdict} | tested))
    draft.replace(draft.with_suffix(".json"))


def read(folder: Path, part: str, code: Snapshot) -> Result:
    """Return what is known about a part for this code."""
    file = folder / f"{part}.json"
    if not file.exists():
        return Result(part)
    try:
        stored = json.loads(file.read_text())
        tested, result = stored["code"], Result(part, stored["seconds"], stored["verdict"])
    except (ValueError, KeyError, TypeError):  # as after a power cut
        return Result(part, verdict=DAMAGED)
    return result if tested == code.fingerprint(part, stored.get("reads", ())) else result._replace(verdict=OUTDATED)
