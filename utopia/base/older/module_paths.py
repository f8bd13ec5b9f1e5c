"""Keep the paths of moved modules importable. An old path gives the same module as the new one.

module_paths.tsv has one row for each released path: OLD, a tab, TODAY. Importing this module makes them all work.
A single name that left its module has the row MODULE:NAME, a tab, MODULE:NAME. Both modules have their paths of today.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Mapping
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Any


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
        sys.modules[module.__name__] = today = importlib.import_module(self._today(module.__name__))
        # The first import of a child by its old path would replace a function of the package that has the same name.
        for name, value in list(vars(today).items()):
            if (child := sys.modules.get(f"{today.__name__}.{name}", value)) is not value:
                sys.modules[f"{module.__name__}.{name}"] = child

    def get_code(self, fullname: str) -> CodeType:
        """Return what `python -m` runs for an old path."""
        call = f"import runpy; runpy.run_module({self._today(fullname)!r}, run_name='__main__', alter_sys=True)"
        return compile(call, fullname, "exec")

    def _today(self, name: str) -> str:
        """Return the new path of a module that moved, alone or with its package. Empty: it did not move."""
        package, _, last = name.rpartition(".")
        new = package and self._today(package)
        return self._moved.get(name, new and f"{new}.{last}")


class _OldPathsAndNames(OldPaths):
    """Also gives modules their lost names, so that their own code need not mention them."""

    def install(self) -> None:
        super().install()
        for name in _LOST_NAMES & sys.modules.keys():
            _offer_names(sys.modules[name])

    def find_spec(self, fullname: str, path: Any = None, *_: object, **__: object) -> ModuleSpec | None:
        if fullname not in _LOST_NAMES:
            return super().find_spec(fullname)
        spec = PathFinder.find_spec(fullname, path)
        if spec and isinstance(spec.loader, SourceFileLoader):
            spec.loader = _LoaderWithNames(fullname, spec.loader.path)
        return spec


class _LoaderWithNames(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        _offer_names(module)


def _offer_names(module: ModuleType) -> None:
    vars(module).setdefault("__getattr__", names_of(module.__name__))


def names_of(module: str) -> Callable[[str], object]:
    """Return the `__getattr__` of a module that has lost names. None is loaded until it is asked for."""

    def found(name: str) -> object:
        if name == "__all__":  # for `import *`
            lost = [old.rpartition(".")[2] for old in NAMES if old.rpartition(".")[0] == module]
            return [each for each in (*vars(sys.modules[module]), *lost) if not each.startswith("_")]
        if f"{module}.{name}" not in NAMES:
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        today, attribute = NAMES[f"{module}.{name}"].split(":")
        return getattr(importlib.import_module(today), attribute)

    return found


def _below_new_packages(moved: Mapping[str, str]) -> dict[str, str]:
    """Return the names that `from OLD import child` asks for: the child's old name, below the package's new path."""
    found = {}
    for old, new in moved.items():
        package, _, child = old.rpartition(".")
        if package in moved and (asked := f"{moved[package]}.{child}") != new:
            found[asked] = new
    return found


TABLE = Path(__file__).with_suffix(".tsv")
_ROWS = dict(row.split("\t") for row in TABLE.read_text(encoding="utf-8").splitlines())
MOVED = {old: new for old, new in _ROWS.items() if ":" not in old}
NAMES = {old.replace(":", "."): new for old, new in _ROWS.items() if ":" in old}
_LOST_NAMES = {old.rpartition(".")[0] for old in NAMES}
_OldPathsAndNames(_below_new_packages(MOVED) | MOVED).install()
