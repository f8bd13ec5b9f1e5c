"""Keep what older releases offered.

This file recognizes them. `names` accepts their names, `defaults` keeps their defaults in the environments that they
created, and `machines` recognizes their local machines.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

FIRST, SECOND = "0.1.0", "0.2.0"  # these two wrote no record of their release
FORMATS: Mapping[str, tuple[str, ...]] = {
    FIRST: ("scheduler", "router", "log-index", "state-folder"),
    SECOND: ("scheduler", "router", "log-index", "state-folder", "console", "registry"),
}
# Prints which of them the Salt master serves, by a file that only this release has.
RELEASE_OF_ADMIN = (
    f"if [ -e /srv/utopia/salt/_modules/seal.py ]; then echo {FIRST}; "
    f"elif [ -e /srv/utopia/salt/sandbox.jinja ]; then echo {SECOND}; fi"
)
_TOO_OLD = "THIS TOOL IS TOO OLD: install that release"
_NAMED_RELEASE = re.compile(r'("run": "[0-9-]+"), "event": "run-start", "release"')
_CHANGED_NODES = re.compile(r'("run": "[0-9-]+"), "event": "phase-start", "phase": "salt"')


def release_of_folder(folder: Path) -> str:
    """Return which of them last changed the nodes of a state folder, or "". The admin node has the last word."""
    journal, claim = folder / "journal.jsonl", folder / "environment.json"
    # The journal outlives the machines. It counts only while one of these releases has claimed the folder.
    if not journal.is_file() or not claim.is_file() or _TOO_OLD.encode() in claim.read_bytes():
        return ""
    text = journal.read_text(encoding="utf-8", errors="replace")
    newer = set(_NAMED_RELEASE.findall(text))
    runs = [run for run in _CHANGED_NODES.findall(text) if run not in newer]
    if not runs:
        return ""
    return FIRST if any(runs[-1] in line and '"seal"' in line for line in text.splitlines()) else SECOND


def lock_out(release: str) -> dict[str, str]:
    """Return keys for environment.json that make their tools stop before any change.

    They stop if the folder belongs to another environment, and print: it was made for PATH (DRIVER, NETWORK).
    """
    return {"path": f"release {release}", "driver": _TOO_OLD, "network": "and do not rename or destroy anything"}
