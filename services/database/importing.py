"""Load a dump into a new folder, and judge it by what has arrived."""

from __future__ import annotations

from pathlib import Path
from typing import BinaryIO

from .content import Content
from .engine import LIVE, Engine, FailedError
from .folders import Folders
from .imports import unpacking


def loaded(engine: Engine, folders: Folders, source: BinaryIO) -> tuple[Path, Content]:
    """Return the folder, which is not in use yet. Raise FailedError."""
    with folders.unfinished() as new, unpacking.received(source, folders.root) as dump:
        content = engine.load(dump, new)
        if not (content.is_whole or any(content.tables.values())):
            raise FailedError("the dump has created no table")
        for name in engine.databases if engine.further else ():
            if not content.tables[name] and engine.tables(name, LIVE):
                what = f"an import replaces all databases of the server, but the dump has no table for {name}"
                raise FailedError(f"{what}: import a dump of them all, or first drop the tables of {name}")
        return folders.finish(new, engine.version), content
