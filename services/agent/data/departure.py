"""Mark a `data` folder that its application has left for another host, so that nothing starts on the stale copy.

The mark is outside the folder: no copy takes it along, and it outlasts the removal of the folder.
It exists twice, because a host can lose either its memory or the disk with the data.
"""

from __future__ import annotations

import os
from pathlib import Path

from services.agent.data import memory, tree
from services.agent.data.folders import Folder


def target(folder: Folder) -> str:
    """Return the host to which the data has gone, or an empty text. Raise OSError."""
    return next((file.read_text(errors="replace") for file in _files(folder) if file.is_file()), "")


def mark(folder: Folder, host: str) -> None:
    """Record the host to which the data has gone. An empty text ends the mark. The caller has the memory's lock.

    Raise OSError.
    """
    for file in _files(folder):
        if host:
            folder.root.mkdir(mode=0o700, exist_ok=True)
            file.parent.mkdir(mode=0o700, exist_ok=True)
            memory.store(file, host)
        elif file.is_file():
            file.unlink()
            with tree.opened(file.parent, tree.FOLDER) as handle:
                os.fsync(handle)


def _files(folder: Folder) -> tuple[Path, Path]:
    return memory.file(folder, "@left"), folder.root / ".left" / folder.app.replace("/", ":")
