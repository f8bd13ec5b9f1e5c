"""Keep the paths of moved modules importable. An old path gives the same module as the new one.

module_paths.tsv has one row for each released path: OLD, a tab, TODAY. Importing this module makes them all work.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Mapping
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import CodeType, ModuleType


class OldPaths:
    """Imports a moved module when its old path is asked for, so nothing is loaded in advance. `moved`: old -> new."""

    def __init__(self, moved: Mapping[str, str]) -> None:
        self._moved = moved

    def install(self) -> None:
        """Come before Python's own search, which would load the modules of a moved package a second time."""
        sys.meta_path.insert(0, self)

    def find_spec(self, fullname: str, *_: object, **__: object) -> ModuleSpec | None:
        # importlib.abc.Loader is no base class, because its import would slow the start of each command.
        return ModuleSpec(fullname, self) if self._today(fullname) else None  # type: ignore[arg-type]

    def create_module(self, _spec: ModuleSpec) -> None:
        """Let Python create the module that `exec_module` replaces."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(self._today(module.__name__))

    def get_code(self, fullname: str) -> CodeType:
        """Return what `python -m` runs for an old path."""
        call = f"import runpy; runpy.run_module({self._today(fullname)!r}, run_name='__main__', alter_sys=True)"
        return compile(call, fullname, "exec")

    def _today(self, name: str) -> str:
        """Return the new path of a module that moved, alone or with its package. Empty: it did not move."""
        package, _, last = name.rpartition(".")
        new = package and self._today(package)
        return self._moved.get(name, new and f"{new}.{last}")


def _below_new_packages(moved: Mapping[str, str]) -> dict[str, str]:
    """Return the names that `from OLD import child` asks for: the child's old name, below the package's new path."""
    found = {}
    for old, new in moved.items():
        package, _, child = old.rpartition(".")
        if package in moved and (asked := f"{moved[package]}.{child}") != new:
            found[asked] = new
    return found


TABLE = Path(__file__).with_suffix(".tsv")
MOVED = dict(row.split("\t") for row in TABLE.read_text(encoding="utf-8").splitlines())
OldPaths(_below_new_packages(MOVED) | MOVED).install()
