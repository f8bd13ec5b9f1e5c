"""Remove restic's locks of dead processes, and none that a frozen host may still depend on.

restic calls a lock stale after 30 minutes, but its owner does not check the lock before each change: 0.14 never does,
and 0.18 once a second. A thawed prune would delete data that a newer backup has reused. A thawed backup would add
data to the index that a newer prune has deleted. So the age of a lock proves nothing while the other service is silent.
"""

from __future__ import annotations

import json
import socket
import time
from datetime import datetime
from pathlib import Path
from typing import Any

from services.backup import lease
from services.backup.settings import Settings
from utopia_lib.backups.errors import BackupError, BusyError
from utopia_lib.backups.restic import Restic
from utopia_lib.base import atomic

_FILE = "peer.json"


def note_peer(settings: Settings, host: str, term: str, *, rests: bool) -> None:
    """Record the other service's answer to a request from our `term`. `rests`: it runs no restic, and starts none."""
    before = _peer(settings)
    now = host, term if rests else before[1]
    if now != before:
        atomic.write(Path(settings.folder, _FILE), json.dumps(now))


def clear(settings: Settings, restic: Restic, *, alone: bool = False) -> None:
    """Remove the locks of dead processes. Raise BackupError. `alone`: the work needs an exclusive lock."""
    locks = [_read(restic, name) for name in restic.run("list", "--no-lock", "--quiet", "locks")[0].decode().split()]
    own, (other, term) = socket.gethostname(), _peer(settings)
    rests = bool(term) and term == lease.term(settings)
    foreign = [each for each in locks if each.get("hostname") != own]  # each node has its own name as host name
    if settings.peer and foreign and not rests:
        if blocking := [each for each in foreign if each and (alone or each.get("exclusive"))]:
            raise BusyError(
                f"restic on {blocking[0].get('hostname')} has locked {restic.access.destination}. The lock stays until "
                f"the backup service at {settings.peer} confirms that its restic has ended: it may only be frozen",
                "bootstrap status; start that host, or switch it off and run `bootstrap node replace`",
            )
    elif locks:
        # restic cannot remove a single lock. One that blocks backups is always the only one.
        of_other = [each for each in foreign if rests and each.get("hostname") == other]
        are_dead = all(each in of_other or _is_from_earlier_boot(each) for each in locks)
        restic.run("unlock", *(["--remove-all"] if are_dead else []))


def _peer(settings: Settings) -> tuple[str, str]:
    """Return the other service's host name, and our last term in which it has rested."""
    try:
        host, term = json.loads(Path(settings.folder, _FILE).read_bytes())
    except FileNotFoundError:
        return "", ""
    return host, term


def _read(restic: Restic, lock: str) -> dict[str, Any]:
    try:
        return dict(json.loads(restic.run("cat", "--no-lock", "--quiet", "lock", lock)[0]))
    except BackupError:  # its owner has just removed it, or it is damaged
        return {}


def _is_from_earlier_boot(lock: dict[str, Any]) -> bool:
    """restic would test such a lock by sending SIGHUP to its process id, which can be that of another program now."""
    boot = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    return lock.get("hostname") == socket.gethostname() and datetime.fromisoformat(lock["time"]).timestamp() < boot
