"""Keep the folders of a database. Each is named VERSION_TIME, and the last line of the file `history` is in use.

An import or an upgrade fills `unfinished`, and then adds a line. So an interruption leaves the old data in use.
"""

from __future__ import annotations

import fcntl
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .archive.spool import sync
from .engine import FailedError

UNFINISHED = "unfinished"


def version_of(folder: Path) -> str:
    """Return the major version that wrote a folder."""
    return folder.name.partition("_")[0]


def delete(folder: Path) -> None:
    """Delete a folder, if it exists."""
    if folder.exists():
        shutil.rmtree(folder)


class Folders:
    """The content of `data`, or of its backup."""

    def __init__(self, root: Path) -> None:
        self.root = root

    def history(self) -> list[Path]:
        """Return the folders in the order of their last use."""
        file = self.root / "history"
        return [self.root / name for name in file.read_text(encoding="ascii").split()] if file.exists() else []

    def kept(self) -> list[Path]:
        """Return all complete folders. `0_recovering` is none, and nobody may take it for former data."""
        return sorted(self.root.glob("[1-9]*_*"))

    def use(self, folder: Path) -> None:
        """Record that the server starts on this folder from now on."""
        draft = self.root / "history.new"
        names = [*(each.name for each in self.history() if each != folder), folder.name]
        draft.write_text("".join(f"{name}\n" for name in names), encoding="ascii")
        sync(draft)
        draft.replace(self.root / "history")
        sync(self.root)

    @contextmanager
    def unfinished(self) -> Iterator[Path]:
        """Yield the path for a new folder. It is deleted unless the block calls `finish`."""
        folder = self.root / UNFINISHED
        delete(folder)
        try:
            yield folder
        finally:
            delete(folder)

    def finish(self, folder: Path, version: str) -> Path:
        """Write a new folder to the disk, and return it under its lasting name."""
        for path in (*folder.rglob("*"), folder):
            sync(path)
        name = f"{version}_{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}"
        while (self.root / name).exists():
            name += "x"
        return folder.rename(self.root / name)

    @contextmanager
    def locked(self, work: str) -> Iterator[None]:
        """Let one process do this work, among all containers. Raise FailedError for a second one."""
        with (self.root / f"{work}.lock").open("a") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise FailedError(f"another {work} is running on this data") from None
            file.truncate(1)  # needs no space. The program of 0.4.0 empties the file, so the agent sees which one runs
            yield
