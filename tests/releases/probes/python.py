"""Collect the public functions, classes and methods of a release, each with its parameters."""

from __future__ import annotations

import importlib
import inspect
from typing import Any

from releases.probes.declared import ROOT

_KINDS = {"VAR_POSITIONAL": "*", "VAR_KEYWORD": "**", "KEYWORD_ONLY": "."}


def offered() -> dict[str, dict[str, str | None]]:
    """Return the parameters by module and name. pytest lets no program call a fixture."""
    found = {}
    for path in sorted(path for top in ("bootstrap", "services", "utopia") for path in (ROOT / top).rglob("*.py")):
        parts = [part for part in path.relative_to(ROOT).with_suffix("").parts if part != "__init__"]
        if not parts[-1].startswith("_") and parts[-1] not in ("fixtures", "conftest"):
            module = importlib.import_module(".".join(parts))
            found[module.__name__] = _of_module(module)
    return {module: names for module, names in found.items() if names}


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
