"""Read and write the records of releases."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent / "records"
INTERFACES = ("names", "command-lines", "sequences")  # only the latest release has these; the others are stored data
WIDTH = 160
DEEPEST = 4  # below this level, a value is one line: a node, an application


def versions(name: str = "settings") -> list[str]:
    """Return the releases that have this record."""
    return sorted(path.parent.name for path in FOLDER.glob(f"*/{name}.json"))


def latest() -> str:
    return versions()[-1]


def read(version: str, name: str) -> Any:
    return json.loads((FOLDER / version / f"{name}.json").read_text())


def write(version: str, name: str, document: Any) -> None:
    (FOLDER / version).mkdir(exist_ok=True)
    (FOLDER / version / f"{name}.json").write_text(_text(document, 0) + "\n")


def _text(value: Any, depth: int) -> str:
    short = json.dumps(value)
    if len(short) <= WIDTH or depth >= DEEPEST or not isinstance(value, dict | list):
        return short
    if isinstance(value, dict):
        lines = [f"{json.dumps(key)}: {_text(item, depth + 1)}" for key, item in value.items()]
    else:
        lines = []
        for text in map(json.dumps, value):
            lines[-1:] = [f"{lines[-1]}, {text}"] if lines and len(lines[-1] + text) < WIDTH else [*lines[-1:], text]
    indent = "\n" + " " * depth
    return f"{short[0]}{indent} " + f",{indent} ".join(lines) + indent + short[-1]
