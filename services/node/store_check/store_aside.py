# managed by Salt - edit services/node/store_check/store_aside.py
"""Change a store's files, and keep each former one. They stay inside the store's folder, which may be a mount point."""

import os
import shutil
import time
from collections.abc import Iterable, Sequence
from itertools import count
from pathlib import Path

from store_reading import sync


class Aside:
    """The folders `set-aside-TIME` of one repair. `used`: those that got a file."""

    def __init__(self, folders: Sequence[Path]) -> None:
        self._folders = sorted(folders, reverse=True)  # one may be inside the other
        names = (f"set-aside-{second}" for second in count(int(time.time())))
        self._name = next(name for name in names if not any((folder / name).exists() for folder in folders))
        self.used: set[str] = set()

    def move(self, *paths: Path) -> None:
        """Take files or folders out of the store."""
        for path in filter(Path.exists, paths):
            place = self._place(path)
            path.rename(place)
            sync(place.parent)

    def link(self, path: Path) -> None:
        """Keep a file or a folder that is about to be replaced. That needs no space, and no readable disk block."""
        if path.is_dir():
            shutil.copytree(path, self._place(path), symlinks=True, copy_function=os.link)
        elif path.exists():
            os.link(path, self._place(path), follow_symlinks=False)

    def write(self, path: Path, content: Iterable[bytes]) -> None:
        """Replace or create a file in one step. It belongs to the owner of its folder."""
        owner = next(filter(Path.exists, path.parents)).stat()
        for folder in [each for each in reversed(path.parents) if not each.exists()]:
            folder.mkdir()
            os.chown(folder, owner.st_uid, owner.st_gid, follow_symlinks=False)
        new = path.with_name(".new")
        new.unlink(missing_ok=True)
        with new.open("xb") as stream:
            stream.writelines(content)
            os.fchown(stream.fileno(), owner.st_uid, owner.st_gid)
        sync(new)
        self.link(path)
        new.replace(path)
        sync(path.parent)

    def _place(self, path: Path) -> Path:
        folder = next(filter(path.is_relative_to, self._folders))
        place = folder / self._name / path.relative_to(folder)
        while place.exists():
            place = place.with_name(f"{place.name}.later")
        place.parent.mkdir(parents=True, exist_ok=True)
        self.used.add(str(folder / self._name))
        return place
