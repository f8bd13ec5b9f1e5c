"""Warn of a library that keeps its database in files. They often appear only after a login, which no trial sees."""

from __future__ import annotations

import posixpath
import re

from utopia.client.machine.recipe import Recipe
from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.proposal import DATA

_PACKAGES = ("tinydb", "pickledb", "sqlitedict", "zodb", "lmdb", "lowdb", "nedb", "lokijs", "node-json-db", "level")
_FILE = re.compile(r"""["']([\w./-]{0,200}\w\.(?:json|db|fs|sqlite3?|lmdb))["']""")
_OF_DATABASE = re.compile(r"(?i)db|database|stor(e|age)|JSONFile|loki")
_SHOWN = 4


def warnings(build: Recipe) -> list[str]:
    """Return a warning for each such dependency."""
    if not (code := needs.code_of(Project(build.context), build.text)):
        return []
    start = "stores its database in files, and each restart DELETES those outside `data`"
    return [f"{name} {start}; {_advice(code)}" for name in _PACKAGES if code.uses(name)]


def _advice(code: Code) -> str:
    """Name the lines with the file, in the settings and in the code."""
    settings = [name for pattern in ("config*.*", "settings*.*") for name in code.project.below(pattern, 1)]
    texts = {name: code.project.text(name) for name in settings} | code.files
    places = [
        f"in {file}:{number}, replace {found[1]} by {DATA}/{posixpath.basename(found[1])}"
        for file, text in texts.items()
        for number, line in enumerate(text.split("\n"), 1)
        if (found := _FILE.search(line[:500])) and _OF_DATABASE.search(line) and not found[1].startswith(f"{DATA}/")
    ]
    change = "; ".join(places[:_SHOWN]) or f"let it write to {DATA}"
    return f"{change}. Then add `data: {DATA}` to utopia.yaml"
