"""Remember the last result of each part of the suites, and the code that it tested."""

from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

from parts import SUPPLIED

OK, FAILED, SKIPPED, UNSUPPLIED = "ok", "FAILED", "SKIPPED tests", "needs supplied programs"
NOT_RUN, OUTDATED = "not run", "ran on other code"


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


def fingerprint(checkout: Path) -> str:
    """Return a hash of all files that git does not ignore, and of options that could deselect tests."""
    listed = subprocess.check_output(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=checkout
    )
    digest = hashlib.sha256(os.environb.get(b"PYTEST_ADDOPTS", b""))
    for name in sorted(set(listed.split(b"\0"))):
        if (file := checkout / os.fsdecode(name)).is_file():
            digest.update(b"%s\0%d%s" % (name, os.access(file, os.X_OK), hashlib.sha256(file.read_bytes()).digest()))
    return digest.hexdigest()


def write(folder: Path, result: Result, code: str) -> None:
    """Store a result for the code with this fingerprint."""
    draft = folder / f"{result.part}.new"
    draft.write_text(json.dumps({"code": code, "seconds": result.seconds, "verdict": result.verdict}))
    draft.replace(draft.with_suffix(".json"))


def read(folder: Path, part: str, code: str) -> Result:
    """Return what is known about a part for the code with this fingerprint."""
    file = folder / f"{part}.json"
    if not file.exists():
        return Result(part)
    stored = json.loads(file.read_text())
    return Result(part, stored["seconds"], stored["verdict"] if stored["code"] == code else OUTDATED)
