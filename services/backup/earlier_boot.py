"""Tell boots apart, and remove the truncated files that a power cut leaves in restic's cache."""

from __future__ import annotations

import shutil
from pathlib import Path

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
