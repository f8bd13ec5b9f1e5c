"""Remove what restic leaves when this machine loses power: its locks, and truncated files in its cache."""

from __future__ import annotations

import json
import shutil
import socket
import time
from datetime import datetime
from pathlib import Path

from utopia_lib.backups.errors import BackupError
from utopia_lib.backups.restic import Restic

_BOOT_ID = Path("/proc/sys/kernel/random/boot_id")


def this_boot() -> str:
    """Return a text that differs after each boot."""
    return _BOOT_ID.read_text().strip()


def cache(folder: Path) -> Path:
    """Return this boot's cache in `folder`, and remove the others.

    restic does not wait for its cache to reach the disk. Version 0.14 then reports a truncated file in it as damage of
    the backups, in every later run.
    """
    own = folder / this_boot()
    for other in {*folder.glob("*/")} - {own}:
        shutil.rmtree(other, ignore_errors=True)  # another process may be removing it too
    return own


def unlock(restic: Restic) -> None:
    """Remove the locks of dead processes. Raise BackupError.

    restic tests a lock of this machine by sending SIGHUP to its process id. After a boot, that can be another program,
    which gets the signal. The lock then blocks backups for 30 minutes.
    """
    if locks := restic.run("list", "--no-lock", "--quiet", "locks")[0].decode().split():
        # restic cannot remove a single lock. One that blocks backups is always the only one.
        are_dead = all(_is_from_earlier_boot(restic, lock) for lock in locks)
        restic.run("unlock", *(["--remove-all"] if are_dead else []))


def _is_from_earlier_boot(restic: Restic, lock: str) -> bool:
    try:
        found = json.loads(restic.run("cat", "--no-lock", "--quiet", "lock", lock)[0])
    except BackupError:  # its owner has just removed it, or it is damaged
        return False
    return found.get("hostname") == socket.gethostname() and datetime.fromisoformat(found["time"]).timestamp() < _boot()


def _boot() -> float:
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
