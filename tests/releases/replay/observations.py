"""Turn what a step has done into its result: exit status, output, and the changes of files and of the platform."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

from releases.comparing import keys
from releases.probes.laptop import documents
from releases.replay.shell import Done

# Digests and secrets, tokens, and the id of a database's upgrade.
_RANDOM = re.compile(r"(?<![\w-])(?:[0-9a-f]{32,}|(?=[\w-]*[A-Z])[\w-]{43,}|\d-[0-9a-f]{8})(?![\w-])")


class Observer:
    """Results contain no secret, and no folder of this machine."""

    def __init__(self, home: Path, files: dict[str, str]) -> None:
        self._home, self._files = str(home), files
        self._state: dict[str, Any] = {}
        self._numbers: dict[str, str] = {}

    def result(
        self, step: dict[str, Any], done: Done, files: dict[str, str], state: dict[str, Any], commands: list[Any]
    ) -> dict[str, Any]:
        files = {name: "a schema" if name.endswith(".schema.json") else text for name, text in files.items()}
        # A number shows which applications share a password, and which image a rollback brings back.
        for value in _RANDOM.findall(json.dumps(state, sort_keys=True)):
            self._numbers.setdefault(value, f"<random {len(self._numbers) + 1}>")
        found = {
            **_output(step.get("as", "json"), done.out),
            "files": _changes(self._files, files),
            "platform": _changes(self._state, state),
            "commands": commands,
            "errors": done.errors,  # only for the report of a failure
        }
        self._files, self._state = files, state
        text = json.dumps({key: value for key, value in found.items() if value}).replace(self._home, "~")
        return {"status": done.status} | json.loads(_RANDOM.sub(self._number, text))

    def _number(self, found: re.Match[str]) -> str:
        return self._numbers.get(found[0], "<random>")


def _output(mode: str, text: str) -> dict[str, Any]:
    if mode in ("script", "terminal"):
        return {}
    if mode == "text":
        return {"text": text}
    try:
        printed = documents(text)
    except ValueError:
        return {"text": text}
    if mode == "keys":
        return {"keys": sorted(keys(printed))}
    return {"json": [each for each in printed[:-1] if not _is_progress(each)] + printed[-1:]}


def _is_progress(document: Any) -> bool:
    """Return whether it depends on the moment if this is printed."""
    return ("n" in document and "end" not in document) or list(document) in (["run"], ["note"])


def _changes(before: dict[str, Any], after: dict[str, Any]) -> dict[str, Any]:
    """Return the new and changed values, and None for those that are gone."""
    found = {}
    for key in sorted(before | after):
        if (old := before.get(key)) != (new := after.get(key)):
            found[key] = _changes(old, new) if isinstance(old, dict) and isinstance(new, dict) else new
    return found
