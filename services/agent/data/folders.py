"""Create, find, measure and delete the `data` folders of applications: ROOT/TEAM/NAME.

A folder appears and disappears with one rename, so no application starts on a part of its files. Unfinished work is in
ROOT/TEAM/.NAME. Applications can write only inside their folders, and no link is followed below ROOT.
A former folder, which a restore has set aside, is ROOT/TEAM/NAME@LABEL. No application can have such a name.
"""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path("/var/lib/utopia-data")
_APP = re.compile(r"[a-z0-9][a-z0-9.-]*/[a-z0-9][a-z0-9.-]*")  # as in the scheduler's policy
_LABEL = re.compile(r"@(before|failed)-[0-9]{8}-[0-9]{6}\Z")


@dataclass(frozen=True)
class Folder:
    """The place for the data of `app`, which is TEAM/NAME, or TEAM/NAME@LABEL for a former folder."""

    root: Path
    app: str

    @property
    def path(self) -> Path:
        """Return the folder that the application gets."""
        return self.root / self.app

    @property
    def owner(self) -> str:
        """Return the application."""
        return self.app.partition("@")[0]

    @property
    def label(self) -> str:
        """Return the name of a former folder, or an empty text."""
        return self.app.partition("@")[2]

    def beside(self, label: str) -> Folder:
        """Return the place for a former folder."""
        return Folder(self.root, f"{self.app}@{label}")

    def parts(self) -> list[Path]:
        """Return the folder and its unfinished work, as far as they exist."""
        both = (self.path, self.unfinished)
        return [path for path in both if _is_folder(path)] if _is_folder(self.path.parent) else []

    def create(self, fill: Callable[[Path], None], subfolder: Path | None = None) -> None:
        """Create the folder or a subfolder with what `fill` writes, unless it exists. Raise OSError."""
        path = subfolder or self.path
        if os.path.lexists(path):
            return
        self.root.mkdir(mode=0o700, exist_ok=True)
        draft = self.unfinished / uuid.uuid4().hex
        draft.mkdir(parents=True)
        try:
            draft.chmod(0o755)  # as a volume whose path is not in the image
            fill(draft)
            if not os.path.lexists(path):
                draft.rename(path)
        finally:
            _delete(draft)
            with contextlib.suppress(OSError):  # other work is still in it
                self.unfinished.rmdir()

    def size(self, seconds: float) -> int | None:
        """Return the bytes on the disk, or None if they cannot be counted in this time."""
        parts = self.parts()
        if not parts:
            return 0
        command = ["/usr/bin/du", "--summarize", "--total", "--one-file-system", "--block-size=1", *map(str, parts)]
        try:  # its status is 1 if a file disappears meanwhile
            done = subprocess.run(command, env={}, capture_output=True, timeout=seconds, check=False)
        except subprocess.TimeoutExpired:
            return None
        return int(done.stdout.splitlines()[-1].split()[0]) if done.stdout else None

    def withdraw(self) -> list[Path]:
        """Take the folder from its application. Return what `erase` must delete. Raise OSError."""
        if self.path in self.parts():
            self.unfinished.mkdir(exist_ok=True)
            self.path.rename(self.unfinished / uuid.uuid4().hex)
        return list(self.unfinished.iterdir()) if self.unfinished in self.parts() else []

    def erase(self, withdrawn: list[Path]) -> None:
        """Delete the files, which can take long. Raise OSError."""
        _delete(*withdrawn)
        with contextlib.suppress(OSError):  # a new folder is being filled in it
            self.unfinished.rmdir()

    @property
    def unfinished(self) -> Path:
        """Return the folder for what is not complete yet, or no longer."""
        return self.path.with_name(f".{self.path.name}")


def named(root: Path, app: str) -> Folder | None:
    """Return the folder of TEAM/NAME or TEAM/NAME@LABEL, or None if no folder can have this name."""
    return Folder(root, app) if _APP.fullmatch(_LABEL.sub("", app)) else None


def existing(root: Path) -> Iterator[Folder]:
    """Yield the folders that use disk space, by name."""
    for app in sorted({f"{path.parent.name}/{path.name.removeprefix('.')}" for path in root.glob("*/*")}):
        folder = named(root, app)
        if folder and folder.parts():
            yield folder


def _is_folder(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def _delete(*paths: Path) -> None:
    """Use rm: Python's rmtree enters other file systems, and fails in very deep trees."""
    command = ["/bin/rm", "--recursive", "--force", "--one-file-system", "--", *map(str, paths)]
    done = subprocess.run(command, env={}, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode:
        raise OSError(done.stderr.partition("\n")[0] or f"rm exited with status {done.returncode}")
