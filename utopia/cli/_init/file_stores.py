"""Warn of a library that keeps its database in files. They often appear only after a login, which no trial sees."""

from __future__ import annotations

from utopia._frameworks import needs
from utopia.dockerfiles.project import Project
from utopia.machine.recipe import Recipe

_PACKAGES = ("tinydb", "pickledb", "sqlitedict", "zodb", "lmdb", "lowdb", "nedb", "lokijs", "node-json-db", "level")


def warnings(build: Recipe) -> list[str]:
    """Return a warning for each such dependency."""
    code = needs.code_of(Project(build.context), build.text)
    return [
        f"{name} stores its database in files, and each restart DELETES those outside `data`; "
        "move them to a folder of their own, and name that in `data`"
        for name in _PACKAGES
        if code and code.uses(name)
    ]
