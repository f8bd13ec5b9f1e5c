"""Compare JSON documents as a script sees them: keys may be added, but none may go or change its value."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

Names = dict[str, set[str]]  # for example "bootstrap plan --json" -> its keys


def keys(document: Any, data: Collection[str] = (), path: str = "") -> set[str]:
    """Return the path of each key, as jq writes it. Keys in `data`, such as names of nodes, become `*`."""
    found: set[str] = set()
    if isinstance(document, list | tuple):
        found = found.union(*(keys(item, data, f"{path}[]") for item in document))
    elif isinstance(document, dict):
        for key, value in document.items():
            own = f"{path}.{'*' if key in data else key}"
            found |= {own, *keys(value, data, own)}
    return found


def losses(then: Any, now: Any, path: str = "") -> Iterator[str]:
    """Yield each value of `then` that `now` does not have."""
    if isinstance(then, dict) and isinstance(now, dict):
        for key, value in then.items():
            yield from losses(value, now[key], f"{path}.{key}") if key in now else [f"{path}.{key} is gone"]
    elif isinstance(then, list) and isinstance(now, list) and len(then) == len(now):
        for index, pair in enumerate(zip(then, now, strict=True)):
            yield from losses(*pair, f"{path}[{index}]")
    elif then != now or isinstance(then, bool) != isinstance(now, bool):
        yield f"{path} was {then!r}, is {now!r}"
