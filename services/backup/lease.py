"""Record until when this service may write, for all its processes. Only one of two services needs a lease.

pair.py renews it while ZooKeeper confirms our election. A *term* is one unbroken time as the writer.
"""

from __future__ import annotations

import json
import time
from pathlib import Path

from services.backup import earlier_boot
from services.backup.settings import Settings
from utopia_lib.backups.errors import StandbyError
from utopia_lib.base import atomic

SECONDS = 30.0  # the same on all nodes. It outlasts a restart of the service, and an election inside ZooKeeper
FILE = "lease.json"
_ALONE = "alone"


def now() -> float:
    """Return the time of a clock that no one sets, and that goes on while the machine sleeps."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def term(settings: Settings) -> str:
    """Return the name of our term, or "" if we must not write."""
    return (_valid(settings) or "") if settings.peer else _ALONE


def is_next(settings: Settings) -> bool:
    """Return whether we are elected, and wait until the lease of the former writer must have ended."""
    return bool(settings.peer) and _valid(settings) == ""


def require(settings: Settings, expected: str | None = None) -> None:
    """Raise StandbyError unless we may write. `expected`: the term in which the work began."""
    if not (found := term(settings)) or expected not in (None, found):
        raise StandbyError(f"the backup service at {settings.bind} is not the elected writer")


def write(settings: Settings, name: str, asked: float) -> None:
    """Extend a term, or the wait for one if `name` is "". `asked`: when we requested ZooKeeper's confirmation."""
    document = {"term": name, "until": asked + SECONDS, "holder": _holder(settings)}
    Path(settings.folder).mkdir(mode=0o700, parents=True, exist_ok=True)
    atomic.write(Path(settings.folder, FILE), json.dumps(document), durable=False)


def _valid(settings: Settings) -> str | None:
    try:
        found = json.loads(Path(settings.folder, FILE).read_bytes())
    except (FileNotFoundError, ValueError):  # empty after a power cut
        return None
    return str(found["term"]) if found["holder"] == _holder(settings) and now() < found["until"] else None


def _holder(settings: Settings) -> str:
    """Return what makes the lease void after a boot, and on a node to which the folder was copied."""
    return f"{settings.bind} {earlier_boot.this_boot()}"
