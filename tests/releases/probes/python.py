"""Collect the public functions, classes and methods of a release, each with its parameters."""

from __future__ import annotations

import importlib.util
import inspect
import sys
from pathlib import Path
from types import ModuleType
from typing import Any
from unittest import mock

from releases.probes.declared import ROOT

_KINDS = {"VAR_POSITIONAL": "*", "VAR_KEYWORD": "**", "KEYWORD_ONLY": "."}


def offered() -> dict[str, dict[str, str | None]]:
    """Return the parameters by module and name."""
    modules = [importlib.import_module(_name(path)) for path in _public("bootstrap", "services", "utopia")]
    return {module.__name__: names for module in modules if (names := _of_module(module))}


def packaged() -> dict[str, dict[str, str | None]]:
    """Return the same for packaging/, by file. The hooks in manual/ are only for MkDocs, and need it."""
    files = [str(path) for path in _public("packaging") if path.parts[1] != "manual"]
    return {file: names for file in files if (names := _of_module(load(file)))}


def load(name: str) -> ModuleType:
    """Import a module by its name, or a file of packaging/ as its own programs do."""
    if not name.endswith(".py"):
        return importlib.import_module(name)
    path = ROOT / name
    top = next(folder for folder in path.parents if not (folder / "__init__.py").exists())
    with mock.patch.object(sys, "path", [str(top), *sys.path]):
        if top != path.parent:
            return importlib.import_module(_name(path.relative_to(top)))
        spec = importlib.util.spec_from_file_location(name, path)  # several scripts are called build.py
        sys.modules[name] = script = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(script)
        return script


def is_public(module: str) -> bool:
    """Return whether a module's names are promised. pytest lets no program call a fixture."""
    parts = module.split(".")
    return not any(part.startswith("_") for part in parts) and parts[-1] not in ("fixtures", "conftest")


def _public(*folders: str) -> list[Path]:
    paths = (path.relative_to(ROOT) for folder in folders for path in (ROOT / folder).rglob("*.py"))
    return sorted(path for path in paths if is_public(_name(path)))


def _name(path: Path) -> str:
    return ".".join(part for part in path.with_suffix("").parts if part != "__init__")


def parameters(value: Any) -> str | None:
    """Return them as words: `a b= .keyword *rest`. None: it is no function, or Python does not know them."""
    try:
        found = inspect.signature(value).parameters.values()
    except (TypeError, ValueError):
        return None
    return " ".join(_KINDS.get(one.kind.name, "") + one.name + "=" * (one.default is not one.empty) for one in found)


def works(value: Any, old: str) -> bool:
    """Return whether `value` takes all calls with the old parameters, itself or through its decorator."""
    names, new = getattr(value, "former_names", {}), parameters(value)
    renamed = " ".join(names.get(word, word) for word in old.split())
    return getattr(value, "former_parameters", None) == tuple(old.split()) or (
        new is not None and accepts(new, renamed)
    )


def unpacks(value: Any, old: str) -> bool:
    """Return False for a named tuple with another number of fields than the old parameters."""
    return not hasattr(value, "_fields") or len(value._fields) == len(old.split())


def accepts(new: str, old: str) -> bool:
    """Return whether all calls with the old parameters still work."""
    before, now = ([word.rstrip("=") for word in each.split() if word[0] not in ".*"] for each in (old, new))
    in_order = len(now) >= len(before) and all(a == b for a, b in zip(before, now, strict=False))
    added = new.split()[len(before) :]
    optional = all(word[-1] == "=" or word[0] == "*" or f".{word.lstrip('.')}" in old.split() for word in added)
    have = {word.lstrip(".") for word in new.split()}
    kept = all({word.lstrip("."), f"{word.lstrip('.')}="} & have for word in old.split())
    return in_order and optional and kept


def _of_module(module: Any) -> dict[str, str | None]:
    found = {}
    for name, value in vars(module).items():
        is_own = callable(value) and getattr(value, "__module__", "") == module.__name__
        if (
            name.startswith("_")
            or "pytest" in type(value).__module__
            or not is_own
            or getattr(value, "__name__", "") != name
        ):
            continue
        is_enum = hasattr(value, "__members__")  # their parameters are Python's, and differ between its versions
        found[name] = None if is_enum else parameters(value)
        for member, inner in vars(value).items() if inspect.isclass(value) else ():
            if not member.startswith("_") and not inspect.ismemberdescriptor(inner):
                found[f"{name}.{member}"] = parameters(inner) if inspect.isfunction(inner) else None
    return found
