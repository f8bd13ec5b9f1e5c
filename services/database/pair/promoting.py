"""Record that this member begins a timeline. This is Patroni's `pre_promote`, and runs in the server's folder.

Only the member that began the newest timeline is sure to have all of it. That decides after the loss of the store.
"""

from __future__ import annotations

import os
from pathlib import Path

PAIR = "utopia-pair"  # in the server's folder, so each copy has it: the id of the pair that the folder belongs to
LED = "led"  # beside that folder: this id, and the timeline. Its time is the last at which this member had the lock


def write(file: Path, text: str) -> None:
    """Replace a file, also against a power cut."""
    draft = file.with_name(f"{file.name}.new")
    draft.write_text(text, encoding="ascii")
    _sync(draft)
    draft.replace(file)
    _sync(file.parent)


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def _record(folder: Path) -> None:
    newest = max((int(each.stem, 16) for each in folder.glob("pg_wal/*.history")), default=1)
    write(folder.with_name(LED), f"{(folder / PAIR).read_text(encoding='ascii')} {newest + 1}")
    (folder.with_name("wal") / "head").unlink(missing_ok=True)  # the archive needs a base of the new timeline


if __name__ == "__main__":
    _record(Path.cwd())
