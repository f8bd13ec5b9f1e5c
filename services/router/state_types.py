"""Turn the JSON of the state file into the router's types. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, is_dataclass
from functools import cache
from itertools import dropwhile
from types import UnionType
from typing import Any, get_args, get_origin, get_type_hints

from services.router.haproxy.model import PLAIN, Layout, Shape, Split

# Shapes of older releases lack `timeout` and the fields after it.
_LATER = dict(dropwhile(lambda item: item[0] != "timeout", asdict(PLAIN).items()))


@cache
def _hints(kind: Any) -> dict[str, Any]:
    return get_type_hints(kind)


def typed(found: Any, hint: Any, where: str) -> Any:
    """Return the value as its type: dataclasses of objects, tuples of lists. Raises ValueError with its place."""
    kind: Any = hint
    origin, inner = get_origin(kind), get_args(kind)
    if origin is UnionType:
        return None if found is None else typed(found, inner[0], where)
    if hint is Shape and isinstance(found, dict):
        found = _LATER | found
    if hint is Split and isinstance(found, dict):
        found = {"visitors": 0} | found
    if hint is Layout and isinstance(found, dict):
        found = {"splits": []} | found
    if is_dataclass(hint) and isinstance(found, dict) and found.keys() == _hints(kind).keys():
        return kind(**{name: typed(found[name], one, f"{where}.{name}") for name, one in _hints(kind).items()})
    if origin in (tuple, list) and isinstance(found, list):
        return origin(typed(one, inner[0], f"{where}[{number}]") for number, one in enumerate(found))
    if origin in (dict, Mapping) and isinstance(found, dict):
        return {key: typed(value, inner[1], f"{where}.{key}") for key, value in found.items()}
    if hint is Any or type(found) is hint or (hint is float and type(found) is int) or found in inner:
        return found
    raise ValueError(f"{where} is not {hint}")
