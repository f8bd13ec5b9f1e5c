"""Parse YAML into items that know their line. Everything that makes a file unsafe or unclear is rejected.

The parser's events are used, not its objects: scalars stay as written (`1.10`, `NO`), and deep nesting cannot exhaust
the stack.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import yaml

from utopia.base.yaml_file import reason, wrong_line
from utopia.model.definition.finding import DefinitionError, Finding, shown

MOST_CHARACTERS = 100_000
_DEEPEST = 10
_PLAIN = (None, "!", "tag:yaml.org,2002:str")  # tags that leave a value as it is written
_NULLS = ("", "~", "null", "Null", "NULL")


@dataclass(frozen=True, slots=True)
class Item:
    """A value of the file. `content` is a text, a list, a mapping, or None if the value is empty."""

    line: int
    content: str | list[Item] | dict[str, Item] | None

    def __str__(self) -> str:
        """Return the value on one line."""
        return shown(_flat(self))


def long_form(item: Item, short: str) -> Item:
    """Return `health: {path: /health}` for `health: /health`, if `short` is "path"."""
    is_short = isinstance(item.content, (str, list) if short == "command" else str)
    return Item(item.line, {short: item}) if short and is_short else item


def parse(text: str, path: str, deepest: int = _DEEPEST) -> Item:
    """Return the document, which may have `deepest` levels. Raise DefinitionError."""
    if len(text) > MOST_CHARACTERS:
        raise _error(path, 0, f"{len(text)} characters", f"at most {MOST_CHARACTERS} characters")
    loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)  # the first needs a library in C
    try:
        builder = _Builder(path, yaml.parse(text, loader), deepest)
        return builder.document()
    except yaml.YAMLError as error:
        line, near = wrong_line(error, text)
        raise _error(path, line, near.strip(), "valid YAML", why=reason(error, near)) from None


class _Builder:
    """Build items from the events of the parser."""

    def __init__(self, path: str, events: Iterator[Any], deepest: int = _DEEPEST) -> None:
        self._path, self._events, self._deepest = path, events, deepest

    def document(self) -> Item:
        """Return the only document of the file."""
        event = self._next()
        while isinstance(event, (yaml.StreamStartEvent, yaml.DocumentStartEvent)):
            event = self._next()
        if isinstance(event, yaml.StreamEndEvent):
            return Item(1, None)
        item = self._item(event, 0)
        self._next()
        after = self._next()
        if isinstance(after, yaml.DocumentStartEvent):
            raise self._reject(after, "---", "one document", "one file describes one application")
        return item

    def _next(self) -> Any:
        return next(self._events)

    def _item(self, event: Any, depth: int, line: int = 0) -> Item:
        line = line or _line(event)
        if isinstance(event, yaml.AliasEvent):
            raise self._reject(event, f"*{event.anchor}", "the value itself", "aliases hide what a setting is")
        if depth > self._deepest:
            raise self._reject(event, "", f"at most {self._deepest} levels")
        if event.tag not in _PLAIN:
            raise self._reject(event, str(event.tag), "the value without a tag", "a tag changes how YAML reads a value")
        if isinstance(event, yaml.ScalarEvent):
            empty = event.implicit[0] and event.value in _NULLS
            return Item(line, None if empty else event.value)
        if isinstance(event, yaml.SequenceStartEvent):
            return Item(line, self._list(depth))
        return Item(line, self._mapping(depth))

    def _list(self, depth: int) -> list[Item]:
        items = []
        while not isinstance(event := self._next(), yaml.SequenceEndEvent):
            items.append(self._item(event, depth + 1))
        return items

    def _mapping(self, depth: int) -> dict[str, Item]:
        items: dict[str, Item] = {}
        while not isinstance(event := self._next(), yaml.MappingEndEvent):
            if not isinstance(event, yaml.ScalarEvent):
                raise self._reject(event, "", "a word before the colon")
            key: str = event.value
            if key in items:
                raise self._reject(event, key, "each setting once", f"it is in line {items[key].line}, too")
            items[key] = self._item(self._next(), depth + 1, _line(event))
        return items

    def _reject(self, event: Any, value: str, needs: str, why: str = "") -> DefinitionError:
        return _error(self._path, _line(event), value, needs, why=why)


def _line(event: Any) -> int:
    return int(event.start_mark.line) + 1


def _error(path: str, line: int, value: str, needs: str, *, why: str = "") -> DefinitionError:
    return DefinitionError(path, [Finding(line, "", shown(value), needs, why)])


def _flat(item: Item) -> str:
    if isinstance(item.content, list):
        return f"[{', '.join(map(_flat, item.content))}]"
    if isinstance(item.content, dict):
        return "{" + ", ".join(f"{key}: {_flat(value)}" for key, value in item.content.items()) + "}"
    return item.content or ""
