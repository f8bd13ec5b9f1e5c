"""Warn that a folder which a plan adds to `data` does not get the files of the running instance. Pure.

The user has declared the folder as lasting. So each file in it counts, and the warning needs no answer of a host.
"""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from services.console.data.at_risk.asking import Seen
from utopia.model.container_files import written
from utopia.model.container_files.hidden import is_inside


class Added(NamedTuple):
    """A new folder of `data`. `files`: what `instance` has written there. `unknown`: why there may be others."""

    folder: str
    instance: str
    files: tuple[str, ...]
    unknown: str

    @property
    def warning(self) -> str:
        """Return the plan's warning."""
        start = f"the new `data` folder {self.folder} does NOT get the files that instance {self.instance} has there"
        if not (self.files or self.unknown):
            return f"{start}; no written file was found, but caches and files with an old date are not checked"
        names = written.listed([posixpath.relpath(each, self.folder) for each in self.files])
        if not self.unknown:
            return f"{start}; this DELETES {names}"
        return (
            f"{start}; this DELETES {f'{names}, and all others' if names else 'them all'} (not checked: {self.unknown})"
        )


def of(before: Sequence[str], after: Sequence[str], instances: Mapping[str, Seen]) -> list[Added]:
    """Return the folders that only `after` keeps. `instances`: those of the main process, by their short ids."""

    def is_kept(path: str) -> bool:
        return any(is_inside(path, each) for each in before)

    def added(folder: str, instance: str, seen: Seen) -> Added:
        files = (each for each in seen.files if is_inside(each.path, folder) and not is_kept(each.path))
        return Added(folder, instance, tuple(written.by_urgency(files)), seen.unknown)

    found = [added(folder, *each) for folder in after if not is_kept(folder) for each in instances.items()]
    return sorted(found, key=lambda each: (not each.files, not each.unknown))


def way_back(added: Sequence[Added]) -> str:
    """Return the command that puts the saved files into the new folders. The archive may have other folders, too."""
    members = shlex.join(each.folder.lstrip("/") for each in added if each.instance == added[0].instance)
    return f"utopia exec -- tar -xf - -C / {members} < saved.tar"
