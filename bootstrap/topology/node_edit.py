"""Take nodes out of the text of a cluster.yaml, or out of their ranges. Everything else stays, also comments."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Sequence
from typing import Any

import yaml

from bootstrap.topology import pure_yaml, ranges

_PLACES = (("nodes",), ("driver", "hosts"), ("driver", "publish"))  # mappings whose keys name nodes
_LAST_NUMBER = re.compile(r"(.*?)([0-9]+)([^0-9]*)")
_PLAIN = re.compile(r"[a-z][a-z0-9-]*|[0-9]+(\.[0-9]+){3}")  # needs no quotes

Member = tuple[str, ...]  # a name, and in `nodes` also its address


def without(text: str, names: Collection[str]) -> str:
    """Return a valid topology without these nodes. Raise ValueError if it is written in a way that prevents that."""
    return _edited(text, names, keep=False)


def apart(text: str, names: Collection[str]) -> str:
    """Return the same topology, in which these nodes have entries of their own. Raise ValueError like `without`."""
    return _edited(text, names, keep=True)


def _edited(text: str, names: Collection[str], *, keep: bool) -> str:
    edited = text
    try:
        for place in _PLACES:
            while (once := _edit_one(edited, place, names, keep=keep)) is not None:
                edited = once
        same = _expanded(edited, ()) == _expanded(text, () if keep else names)
    except yaml.YAMLError:
        same = False
    if not same:
        raise ValueError("their entries use anchors, or another form that cannot be edited here")
    return edited


def _edit_one(text: str, place: Sequence[str], names: Collection[str], *, keep: bool) -> str | None:
    """Return the text after the first entry of a mapping has lost `names`, or None if no entry has one."""
    parent: Any = None
    mapping: Any = pure_yaml.tree(text)
    for step in place:
        parent, mapping = next(((key, value) for key, value in _entries(mapping) if key.value == step), (None, None))
    for index, (key, value) in enumerate(_entries(mapping)):
        if parent is None or set(ranges.expand(key.value)).isdisjoint(names) or (keep and key.value in names):
            continue
        start, end = key.start_mark.index, _end(value)
        if end < key.end_mark.index:
            raise yaml.YAMLError("an alias has the position of its anchor")
        end = end if mapping.flow_style else _line_end(text, end)
        if pieces := list(_pieces(text, key, value, end, names, with_address=place == ("nodes",), keep=keep)):
            newline = "\r\n" if "\r\n" in text else "\n"
            between = ", " if mapping.flow_style else newline + " " * key.start_mark.column
            return text[:start] + between.join(pieces) + text[end:]
        if len(mapping.value) == 1:
            return f"{text[: parent.end_mark.index]}: {{}}{text[_end(mapping) if mapping.flow_style else end :]}"
        if not mapping.flow_style:
            return text[: start - key.start_mark.column] + text[end:].partition("\n")[2]
        if index:
            return text[: _end(mapping.value[index - 1][1])] + text[end:]
        return text[:start] + text[mapping.value[1][0].start_mark.index :]
    return None


def _pieces(
    text: str, key: yaml.Node, value: yaml.Node, end: int, names: Collection[str], *, with_address: bool, keep: bool
) -> Iterator[str]:
    """Yield a copy of the entry for each range that remains of it."""
    scalars = [key, *(each for name, each in _entries(value) if with_address and name.value == "address")]
    members = zip(*(ranges.expand(each.value) for each in scalars), strict=True)
    for patterns in _compressed([member for member in members if keep or member[0] not in names], names):
        piece, position = "", key.start_mark.index
        for scalar, pattern in zip(scalars, patterns, strict=True):
            written = pattern if _PLAIN.fullmatch(pattern) else json.dumps(pattern)
            piece += text[position : scalar.start_mark.index] + written
            position = scalar.end_mark.index
        yield piece + text[position:end]


def _compressed(members: Sequence[Member], alone: Collection[str]) -> Iterator[Member]:
    """Yield patterns for the runs in which name and address both count up by one."""
    first = 0
    for index, member in enumerate(members):
        is_last = index + 1 == len(members) or members[index + 1] != tuple(map(_next, member))
        if is_last or member[0] in alone or members[index + 1][0] in alone:
            yield tuple(_pattern(low, high) for low, high in zip(members[first], member, strict=True))
            first = index + 1


def _next(text: str) -> str:
    found = _LAST_NUMBER.fullmatch(text)
    return f"{found[1]}{int(found[2]) + 1:0{len(found[2])}}{found[3]}" if found else ""


def _pattern(low: str, high: str) -> str:
    first, last = _LAST_NUMBER.fullmatch(low), _LAST_NUMBER.fullmatch(high)
    return f"{first[1]}[{first[2]}:{last[2]}]{first[3]}" if first and last and low != high else low


def _entries(node: yaml.Node | None) -> list[tuple[Any, Any]]:
    return list(node.value) if isinstance(node, yaml.MappingNode) else []


def _end(node: Any) -> int:
    """Return where a value ends. The mark of a block includes the comments after it."""
    if isinstance(node, yaml.ScalarNode) or node.flow_style:
        return int(node.end_mark.index)
    return _end(node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1])


def _line_end(text: str, position: int) -> int:
    return position + len(re.split(r"\r?\n", text[position:], maxsplit=1)[0])


def _expanded(text: str, names: Collection[str]) -> Any:
    """Return the document with one entry per node, in their order, and without `names`."""
    document = pure_yaml.values(text)
    for *above, last in _PLACES:
        holder = document.get(above[0]) if above else document
        if isinstance(holder, dict) and isinstance(holder.get(last), dict):
            holder[last] = [each for each in _one_by_one(holder[last], not above) if each[0] not in names]
    return document


def _one_by_one(mapping: dict[Any, Any], with_address: bool) -> Iterator[tuple[str, Any]]:
    for key, value in mapping.items():
        addresses = ranges.expand(value["address"]) if with_address else ()
        for index, name in enumerate(ranges.expand(str(key))):
            yield name, {**value, "address": addresses[index]} if with_address else value
