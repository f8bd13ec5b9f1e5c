"""Read the settings of a service: a JSON file whose keys are the fields of a dataclass. Report all errors at once.

Secrets are in separate files that the settings name.
"""

from __future__ import annotations

import functools
import itertools
import json
import math
import types
import typing
from collections.abc import Callable, Iterable, Mapping
from dataclasses import MISSING, dataclass, field, fields, is_dataclass
from pathlib import Path
from typing import Any, TypeVar

from utopia_lib.base.suggestions import nearest

T = TypeVar("T")
_PLAIN: Mapping[type, str] = {bool: "true or false", int: "a whole number", float: "a number", str: "a text"}
_MOST_PROBLEMS = 1000  # then the rest is not read: a large request must not keep a server busy
_MOST_SHOWN = 200  # characters of a key or a value
_MOST = 1e15  # for numbers without a range of their own


class SettingsError(Exception):
    """An invalid file, with all of its errors."""

    def __init__(self, source: str, problems: Iterable[str] = ()) -> None:
        self.problems = list(problems)
        super().__init__(f"{source}: {'; '.join(self.problems)}" if self.problems else source)


@dataclass(frozen=True, slots=True)
class Rules:
    """Rules for settings, in addition to their types."""

    ranges: Mapping[str, tuple[float, float]] = field(default_factory=dict)  # other numbers: 0 to 1e15
    gone: Mapping[str, str] = field(default_factory=dict)  # removed keys and their replacements
    value: Callable[[str, Any], str | None] = lambda _key, _value: None  # returns the error in a value


def read(path: str | Path) -> Any:
    """Return the JSON document of a file. Raise SettingsError."""
    try:
        return json.loads(Path(path).read_bytes())
    except OSError as error:
        raise SettingsError(str(path), [error.strerror or str(error)]) from error
    except (ValueError, RecursionError) as error:
        raise SettingsError(str(path), [f"not JSON: {error}"]) from error


# The type of each field. Cached, because Python compiles them again each time.
field_types: Callable[[Any], dict[str, Any]] = functools.cache(typing.get_type_hints)


def parse(kind: type[T], document: object, source: str, rules: Rules = Rules()) -> T:
    """Return the dataclass `kind` for a document. Raise SettingsError with every error."""
    problems: list[str] = []
    made = _record(kind, document, "", rules, problems)
    if problems:
        raise SettingsError(source, problems)
    return typing.cast("T", made)


def address(bind: str) -> tuple[str, int]:
    """Return host and port of HOST:PORT."""
    host, _, port = bind.rpartition(":")
    return host, int(port)


def secret(path: str, key: str = "") -> str:
    """Return the content of a file without its line end. Raise SettingsError, which names the `key` of the file."""
    try:
        return Path(path).read_text(encoding="utf-8").rstrip("\r\n")
    except (OSError, UnicodeDecodeError) as error:
        reason = getattr(error, "strerror", None) or "not UTF-8"  # the error itself could show the file's content
        raise SettingsError(path, [f"{key}: {reason}" if key else reason]) from None


def _record(kind: type, document: object, path: str, rules: Rules, problems: list[str]) -> Any:
    if not isinstance(document, dict):
        where = f"{path.removesuffix('.')}: " if path else ""
        problems.append(f"{where}expected an object, found {_shown(document)}")
        return None
    hints = field_types(kind)
    before = len(problems)
    values: dict[str, Any] = {}
    for key, value in document.items():
        if key in hints:
            values[key] = _value(hints[key], value, f"{path}{key}", rules, problems)
        elif len(problems) < _MOST_PROBLEMS:
            problems.append(f"{path}{_cut(key)}: {_unknown(_cut(key), hints, rules)}")
    for item in fields(kind):
        if item.name not in document and item.default is MISSING and item.default_factory is MISSING:
            problems.append(f"{path}{item.name}: is missing")
    return None if len(problems) > before else kind(**values)


def _unknown(key: str, hints: Mapping[str, Any], rules: Rules) -> str:
    if key in rules.gone:
        return rules.gone[key]
    meant = nearest(key, hints)
    return f"no such setting, did you mean {meant}?" if meant else "no such setting"


def _value(hint: Any, value: Any, path: str, rules: Rules, problems: list[str]) -> Any:
    """Return the value in the type of its field. Lists become tuples."""
    if len(problems) >= _MOST_PROBLEMS:
        return value
    origin, parts = typing.get_origin(hint), typing.get_args(hint)
    if origin in (types.UnionType, typing.Union):  # X | None is the only kind in use
        inner = next(part for part in parts if part is not types.NoneType)
        return None if value is None else _value(inner, value, path, rules, problems)
    if is_dataclass(hint):
        return _record(typing.cast("type", hint), value, f"{path}.", rules, problems)
    if origin is dict:
        if isinstance(value, dict):
            return {key: _value(parts[1], item, f"{path}.{key}", rules, problems) for key, item in value.items()}
        problem: str | None = f"expected an object, found {_shown(value)}"
    elif origin is tuple and is_dataclass(parts[0]) and isinstance(value, list):
        return tuple(_value(parts[0], item, f"{path}[{at}]", rules, problems) for at, item in enumerate(value))
    elif origin is tuple:
        if isinstance(value, list) and all(_is(parts[0], item) for item in value):
            value, problem = tuple(value), rules.value(path, value)
        else:
            problem = f"expected a list, each {_PLAIN.get(parts[0], 'an object')}, found {_shown(value)}"
    elif _is(hint, value):
        problem = _out_of_range(path, value, rules) or rules.value(path, value)
    else:
        problem = f"expected {_PLAIN[hint]}, found {_shown(value)}"
    if problem is not None:
        problems.append(f"{path}: {problem}")
    return value


def _is(kind: type, value: object) -> bool:
    if isinstance(value, bool):
        return kind is bool
    if kind is float:
        return isinstance(value, int) or (isinstance(value, float) and math.isfinite(value))
    return isinstance(value, kind)


def _out_of_range(path: str, value: object, rules: Rules) -> str | None:
    if isinstance(value, bool) or not isinstance(value, int | float):
        return None
    low, high = rules.ranges.get(path, (0, _MOST))
    return None if low <= value <= high else f"expected {low:g} to {high:g}, found {value}"


def _shown(value: object) -> str:
    """Return the start of a value. The encoder yields pieces, so it never enters a thousand levels."""
    text = "".join(itertools.islice(json.JSONEncoder().iterencode(value), _MOST_SHOWN))
    return _cut(text)


def _cut(text: str) -> str:
    return text if len(text) < _MOST_SHOWN else f"{text[:_MOST_SHOWN]}..."
