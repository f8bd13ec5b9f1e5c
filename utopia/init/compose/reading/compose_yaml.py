"""Parse the YAML of a Compose file, with anchors, merge keys, `!reset` and `!override`.

A scalar becomes None, a whole number, or the text that Compose would give to a container: `1.10` is "1.1", but `no`
and `22:22` stay. Size and depth are limited, also after aliases are expanded.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from decimal import Decimal
from typing import Any, NamedTuple

import yaml

from utopia.base import yaml_file
from utopia.init.compose.project import ComposeError

_MOST_SIZE = 8_000_000  # characters, with _NODE_SIZE for each value
_NODE_SIZE = 40
_DEEPEST = 40
_WHOLE = re.compile(r"[-+]?(0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO][0-7]+|(?P<octal>0[0-7]*)|[1-9][0-9]{0,19})")
_FRACTION = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]{1,2})?")


class Tagged(NamedTuple):
    """A value that removes that of earlier files. With `!override`, it takes its place."""

    tag: str
    value: Any


class _Node(NamedTuple):
    value: Any
    size: int
    height: int


def measured(text: str, name: str) -> tuple[list[Any], int]:
    """Return the documents, and their size with all aliases expanded. Raise ComposeError."""
    loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    try:
        events = yaml.parse(text, loader)
        builder = _Builder(name, events)
        found = [builder.node(event, 0).value for event in events if isinstance(event, yaml.NodeEvent)]
    except yaml.YAMLError as error:
        line, near = yaml_file.wrong_line(error, text)
        place = f"{name}, line {line}" if line else name
        raise ComposeError(f"{place}: invalid YAML: {yaml_file.reason(error, near)}") from None
    return [each for each in found if each is not None], builder.size


class _Builder:
    def __init__(self, name: str, events: Iterator[Any]) -> None:
        self._name, self._events = name, events
        self._anchors: dict[str, _Node] = {}
        self.size = 0

    def node(self, event: Any, depth: int) -> _Node:
        if isinstance(event, yaml.AliasEvent):
            if event.anchor not in self._anchors:
                raise self._error(event, "no anchor above has this name; a value that begins with * needs quotes")
            found = self._anchors[event.anchor]
            self._count(event, found.size, depth + found.height)
            return found
        before, height = self.size, 0
        self._count(event, _NODE_SIZE + len(getattr(event, "value", "")), depth)
        value: Any
        if isinstance(event, yaml.ScalarEvent):
            value = event.value if event.style or event.tag == "tag:yaml.org,2002:str" else _plain(event.value)
        else:
            children = []
            while not isinstance(child := next(self._events), yaml.CollectionEndEvent):
                node = self.node(child, depth + 1)
                children.append((child, node.value))
                height = max(height, node.height + 1)
            is_list = isinstance(event, yaml.SequenceStartEvent)
            value = [each for _, each in children] if is_list else self._mapping(children)
        if event.tag in ("!reset", "!override"):
            value = Tagged(event.tag, value)
        found = _Node(value, self.size - before, height)
        if event.anchor:
            self._anchors[event.anchor] = found
        return found

    def _mapping(self, children: list[tuple[Any, Any]]) -> dict[str, Any]:
        own: dict[str, Any] = {}
        inherited: dict[str, Any] = {}
        for (event, key), (_, value) in zip(children[::2], children[1::2], strict=True):
            if not isinstance(key, str):
                raise self._error(event, "needs a word before the colon; a number or {{...}} needs quotes")
            if key in own:
                raise self._error(event, f"`{key}` is set twice")
            own[key] = value
            for each in (value if isinstance(value, list) else [value]) if key == "<<" else ():
                if not isinstance(each, dict):
                    raise self._error(event, "`<<` needs a mapping, or a list of mappings")
                inherited = each | inherited
        own.pop("<<", None)
        return inherited | own

    def _count(self, event: Any, size: int, depth: int) -> None:
        self.size += size
        if depth > _DEEPEST:
            raise self._error(event, f"the file has more than {_DEEPEST} levels")
        if self.size > _MOST_SIZE:
            raise self._error(event, "the file is too large, with all its aliases expanded")

    def _error(self, event: Any, text: str) -> ComposeError:
        return ComposeError(f"{self._name}, line {event.start_mark.line + 1}: {text}")


def _plain(text: str) -> str | int | None:
    if text in ("", "~", "null", "Null", "NULL"):
        return None
    if text in ("True", "TRUE", "False", "FALSE"):
        return text.lower()
    digits = text[0] + text[1:].replace("_", "")
    if (whole := _WHOLE.fullmatch(digits)) and -(2**63) <= (value := int(digits, 8 if whole["octal"] else 0)) < 2**64:
        return value
    if len(digits) > 200 or not _FRACTION.fullmatch(digits):
        return text
    number = Decimal(repr(float(digits))).normalize()
    power = number.adjusted()
    return f"{number:f}" if -4 <= power < 6 else f"{number.scaleb(-power):f}e{power:+03d}"
