"""Lay out variables, their history and secrets. Pure: documents in, lines out."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from typing import Any

from utopia.client.screen import layout

Json = Mapping[str, Any]

_LONGEST = 50  # characters of a value in a table


def variables(document: Json) -> list[str]:
    """Return each variable with its source, and with its next value if that differs."""
    revision = f", config {document['revision']}" if document["revision"] else ""
    release = f"release {document['release']}" if document["release"] else "deployed outside `utopia`"
    lines = [
        layout.heading(
            document["app"], document["environment"], release + revision if document["exists"] else "not deployed"
        )
    ]
    waits = any(each["changes"] for each in document["variables"])
    rows = [("name", "value", "source", "next deployment" if waits else "")]
    rows += [
        (
            each["name"],
            _value(each["value"]),
            "utopia config" if each["source"] == "config" else "utopia.yaml",
            _value(each["next"]) if each["changes"] else "",
        )
        for each in document["variables"]
    ]
    lines += ["", *(layout.table(rows) if document["variables"] else ["There are no variables."])]
    notes = [*document["notes"], *(["only the team and operators see the values"] if document["hidden"] else [])]
    return [*lines, *([""] if notes else []), *(f"note: {note}" for note in notes)]


def history(documents: Sequence[Json]) -> list[str]:
    """Return each change with its variables below it, the newest first."""
    if not documents:
        return ["`utopia config` has not changed anything yet."]
    rows = [("config", "when", "by", "result", "why")]
    rows += [
        (
            str(each["revision"] or f"back to {each['restores'] or 'none'}"),
            _when(each),
            each["by"],
            each["result"],
            each["why"],
        )
        for each in documents
    ]
    lines, table = [], layout.table(rows)
    for line, each in zip(table[1:], documents, strict=True):
        lines += [line, *(f"    {change['text']}" for change in each["changes"])]
    return [table[0], *lines]


def stored(document: Json) -> list[str]:
    """Return a change that waits for the next deployment."""
    step = f"{document['before']} -> {document['revision']}" if document["before"] else document["revision"]
    lines = [layout.heading(document["app"], document["environment"], f"config {step}")]
    lines += layout.indented(change["text"] for change in document["changes"])
    if document["exists"]:
        return [*lines, "", "The next `utopia deploy` applies this. So does `config set` without `--later`."]
    return [*lines, "", f"{document['app']} is not deployed. `utopia deploy` applies this."]


def secrets(document: Json) -> list[str]:
    """Return the names of the secrets, and how each is used."""
    rows = [("name", "revision", "when", "by", "use")]
    rows += [(each["name"], str(each["revision"]), _when(each), each["by"], _use(each)) for each in document["secrets"]]
    rows += [(name, "-", "", "", "used, but NOT set") for name in document["missing"]]
    return layout.table(rows) if rows[1:] else [f"{document['app']} has no secrets on {document['environment']}."]


def older(count: int) -> str:
    """Return `2 running instances have an older revision`."""
    return f"{count} running {'instance has' if count == 1 else 'instances have'} an older revision"


def _use(secret: Json) -> str:
    if not secret["used"]:
        return "not used"
    kind = f"file {secret['file']}" if secret["file"] else "variable"
    if secret.get("live") not in (None, secret["revision"]):
        tried = f" (release {secret['release']})" if secret["release"] else ""
        kind += f"; NOT live: {secret['state']}{tried}; revision {secret['live']} is live"
    return f"{kind}; {older(secret['older'])}" if secret["older"] else kind


def _when(document: Json) -> str:
    return time.strftime("%d %b %H:%M", time.localtime(document["at"]))


def _value(value: str | None) -> str:
    if value is None:
        return "(not set)"
    is_plain = value and value.isprintable() and value == value.strip()
    text = value if is_plain else json.dumps(value, ensure_ascii=False)
    return text if len(text) <= _LONGEST else text[: _LONGEST - 3] + "..."
