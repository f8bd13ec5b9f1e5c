"""Change texts in a YAML file, and keep everything else, also comments."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

import yaml

from bootstrap.topology import pure_yaml


def set_texts(text: str, key: str, values: Mapping[str, str]) -> str:
    """Return `text` with every value of `values` in the mapping `key`. Other entries stay."""
    root = pure_yaml.tree(text)
    if not isinstance(root, yaml.MappingNode):
        raise TypeError("not a mapping")
    found = next((value for name, value in root.value if name.value == key), None)
    if found is None:
        edited = _appended(text, key, values)
    elif isinstance(found, yaml.MappingNode) and found.value:
        edited = _changed(text, found, values)
    else:
        edited = _filled(text, found, values)
    before = pure_yaml.values(text)
    wanted = {**before, key: {**(before.get(key) or {}), **values}}
    if pure_yaml.values(edited) != wanted:
        raise ValueError(f"{key} is written in a way that cannot be edited here")
    return edited


def set_nested(text: str, values: Mapping[tuple[str, ...], str]) -> str:
    """Return `text` with each value below its keys. Raise ValueError if anything else would change."""
    wanted = pure_yaml.values(text)
    try:
        for keys, value in values.items():
            text, wanted = _set(text, pure_yaml.tree(text), keys, value), _with(wanted, keys, value)
        same = pure_yaml.values(text) == wanted
    except yaml.YAMLError:
        same = False
    if not same:
        raise ValueError("the entries use anchors, or another form that cannot be edited here")
    return text


def _with(document: Any, keys: Sequence[str], value: str) -> Any:
    return {**(document or {}), keys[0]: _with((document or {}).get(keys[0]), keys[1:], value)} if keys else value


def _set(text: str, node: Any, keys: Sequence[str], value: str) -> str:
    """Replace a value, or add it as the first entry of the deepest mapping that exists."""
    if not (keys and isinstance(node, yaml.MappingNode) and node.value):
        start, end = node.start_mark.index, node.end_mark.index
        return f"{text[:start]}{' ' if start == end else ''}{_inline(keys, value)}{text[end:]}"
    for name, inner in node.value:
        if name.value == keys[0]:
            return _set(text, inner, keys[1:], value)
    first = node.value[0][0].start_mark
    after = ", " if node.flow_style else ("\r\n" if "\r\n" in text else "\n") + " " * first.column
    entry = f"{_scalar(keys[0])}: {_inline(keys[1:], value)}"
    if len(keys) > 2 and not node.flow_style:  # later entries get a line each
        entry = f"{_scalar(keys[0])}:{after}  {_scalar(keys[1])}: {_inline(keys[2:], value)}"
    return f"{text[: first.index]}{entry}{after}{text[first.index :]}"


def _inline(keys: Sequence[str], value: str) -> str:
    return f"{{{_scalar(keys[0])}: {_inline(keys[1:], value)}}}" if keys else _scalar(value)


def _scalar(value: str) -> str:
    return value if re.fullmatch(r"\w[\w./-]*", value) and pure_yaml.values(value) == value else _quoted(value)


def _appended(text: str, key: str, values: Mapping[str, str]) -> str:
    lines = [f"{key}:", *(f"  {name}: {_quoted(value)}" for name, value in values.items())]
    return text.rstrip("\n") + "\n\n" + "\n".join(lines) + "\n"


def _filled(text: str, found: yaml.Node, values: Mapping[str, str]) -> str:
    """Fill a missing or empty mapping."""
    inner = ", ".join(f"{name}: {_quoted(value)}" for name, value in values.items())
    start, end = found.start_mark.index, found.end_mark.index
    space = "" if text[:start].endswith(" ") else " "
    return f"{text[:start]}{space}{{{inner}}}{text[end:]}"


def _changed(text: str, found: yaml.MappingNode, values: Mapping[str, str]) -> str:
    """Replace from the end to the beginning, so that earlier positions stay valid."""
    there = {name.value: value for name, value in found.value}
    added = {name: value for name, value in values.items() if name not in there}
    if added:
        text = _extended(text, found, added)
    for name in reversed([name for name in there if name in values]):
        node = there[name]
        if node.value != values[name] or not isinstance(node, yaml.ScalarNode):
            text = text[: node.start_mark.index] + _quoted(values[name]) + text[node.end_mark.index :]
    return text


def _extended(text: str, found: yaml.MappingNode, added: Mapping[str, str]) -> str:
    last = found.value[-1][1].end_mark.index
    if found.flow_style:
        return text[:last] + "".join(f", {name}: {_quoted(value)}" for name, value in added.items()) + text[last:]
    indent = " " * found.value[0][0].start_mark.column
    end = text.find("\n", last)
    end = len(text) if end < 0 else end
    return text[:end] + "".join(f"\n{indent}{name}: {_quoted(value)}" for name, value in added.items()) + text[end:]


def _quoted(value: str) -> str:
    return json.dumps(value)
