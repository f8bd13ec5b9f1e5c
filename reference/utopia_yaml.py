"""Describe utopia.yaml. The real reader runs on a Section that records each setting that it takes."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from unittest import mock

from reference import markup, schemas, utopia_values
from reference.descriptions import Descriptions
from reference.schemas import Schema, nullable, record, typed
from utopia.model.definition import environments, reading
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section


class _Recorder(Section):
    """A mapping that claims to have every setting, so that the reader visits optional sections, too."""

    def __init__(self, texts: Descriptions, short: str = "") -> None:
        super().__init__(Item(0, {}), [], {})
        self._texts, self._short = texts, short
        self._taken: dict[str, Callable[[], Schema]] = {}
        self._required: list[str] = []

    def has(self, key: str) -> bool:  # noqa: ARG002
        return True

    def take(self, key: str, read: Callable[[Item], Any], default: Any) -> Any:
        self._taken.setdefault(key, lambda: utopia_values.schema(read, self._texts, default))
        return default

    def take_required(self, key: str, read: Callable[[Item], Any], example: str) -> Any:  # noqa: ARG002
        self._required.append(key)
        return self.take(key, read, "")

    def take_map(self, key: str, read: Callable[[str, Item], Any], **_: Any) -> dict[str, Any]:
        self._taken.setdefault(key, lambda: utopia_values.schema(read, self._texts))
        return {}

    def section(self, key: str, *, short: str = "") -> Section:
        inner = _Recorder(self._texts, short)
        self._taken.setdefault(key, inner.schema)
        return inner

    def sections(
        self, key: str, most: int, *, short: str = "", of_variables: bool = False
    ) -> list[tuple[str, Section]]:
        inner = _Recorder(self._texts, short)
        name = utopia_values.VARIABLE if of_variables else utopia_values.NAME
        named = typed(dict, propertyNames={"pattern": name["pattern"]}, maxProperties=most)
        self._taken.setdefault(key, lambda: {**named, "additionalProperties": inner.schema()})
        return [("name", inner)]

    def schema(self) -> Schema:
        """Return the schema of what was taken. Required settings come first."""
        needed = {key: self._taken[key]() for key in self._required}
        others = {key: nullable(make()) for key, make in self._taken.items() if key not in needed}
        found = record(needed | others, needed)
        if self._short:
            short = {key: value for key, value in self._taken[self._short]().items() if key != "default"}
            return {**short, **found, "type": ["object", *schemas.type_names(short)]}
        return found


def schema(texts: Descriptions) -> Schema:
    """Return the JSON Schema of the file."""
    top = _Recorder(texts)
    with mock.patch.object(reading, "Section", return_value=top):
        reading.read("{}", "utopia.yaml", "")
    found = top.schema()
    for path, setting, _ in schemas.settings(found):
        schemas.describe(setting, texts.required(path, path.removeprefix("processes.NAME.")))
    changing = {key: _difference(each) for key, each in found["properties"].items() if key not in environments.FIXED}
    found["properties"]["environments"]["additionalProperties"] = {"$ref": "#/definitions/environment"}
    return {"$schema": schemas.DRAFT, "title": "utopia.yaml", **found, "definitions": {"environment": record(changing)}}


def _difference(setting: Schema) -> Schema:
    """Return a setting as an environment may write it: nothing is required, and an empty value removes."""
    found = {key: value for key, value in nullable(setting).items() if key not in ("required", "default")}
    if "properties" in found:
        found["properties"] = {key: _difference(each) for key, each in found["properties"].items()}
    if found.get("additionalProperties"):
        found["additionalProperties"] = _difference(found["additionalProperties"])
    return found


def page(document: Schema) -> list[str]:
    """Return the blocks of the page."""
    rows = list(schemas.settings(document))
    below = {key: [row for row in rows if row[0].startswith(f"{key}.")] for key in document["properties"]}
    blocks = ["## Settings", schemas.table(row for row in rows if below.get(row[0]) == [])]
    for key, own in below.items():
        if own:
            blocks += [f"## {key}", markup.prose(document["properties"][key]["description"]), schemas.table(own)]
    return blocks
