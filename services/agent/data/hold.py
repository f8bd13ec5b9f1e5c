"""Keep containers away from a `data` folder while a console moves it.

A hold is a file that the console renews. It lapses, so the application can start again if no console ends it.
"""

from __future__ import annotations

import time
from pathlib import Path

from services.agent.data.folders import Folder

SECONDS = 300.0


def take(folder: Folder, move: str) -> bool:
    """Take or renew the hold. Return whether this move had it until now, without a lapse. Raise OSError."""
    had, file = holder(folder) == move, _file(folder)
    if had:
        file.touch()
    else:
        file.parent.mkdir(exist_ok=True)
        if file.exists() and file.read_text() == move:  # this answer may get lost, so later ones must say it, too
            _lapse(folder).touch()
        else:
            _lapse(folder).unlink(missing_ok=True)
        file.write_text(move)
    return had and not _lapse(folder).exists()


def end(folder: Folder, move: str) -> None:
    """End the hold, unless another move has it. Raise OSError."""
    if holder(folder) in (move, ""):
        _file(folder).unlink(missing_ok=True)
        _lapse(folder).unlink(missing_ok=True)


def holder(folder: Folder) -> str:
    """Return the id of the move that holds the folder, or an empty text. Raise OSError."""
    file = _file(folder)
    try:
        return file.read_text() if abs(time.time() - file.stat().st_mtime) < SECONDS else ""
    except FileNotFoundError:
        return ""


def _lapse(folder: Folder) -> Path:
    return Path(f"{_file(folder)}:lapsed")


def _file(folder: Folder) -> Path:
    return folder.root / ".held" / folder.app.replace("/", ":")
