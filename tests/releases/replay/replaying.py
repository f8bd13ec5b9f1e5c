"""Replay records with the code of a checkout, and judge the differences by accepted.yaml."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import yaml
from releases import files
from releases.replay import differences

TESTS = Path(__file__).parents[2]


def replay(
    records: dict[str, Any], checkout: Path = TESTS.parent, python: str | Path = sys.executable
) -> dict[str, str]:
    """Return each difference, which begins with its release, and the command and the errors of its step."""
    # Releases share most sequences, and each of those runs once.
    distinct = {json.dumps(each): each for record in records.values() for each in record["sequences"].values()}
    results, found = play(distinct, checkout, python), {}
    for version, record in records.items():
        for name, sequence in record["sequences"].items():
            steps = zip(sequence["steps"], record["results"][name].items(), results[json.dumps(sequence)], strict=False)
            for step, (number, then), now in steps:  # none follows a step that hangs
                for each in differences.between(then, now):
                    found[f"{version} {name}, step {number}: {each}"] = f"$ {step['run']}\n{now.get('errors', '')}"
    return found


def play(sequences: dict[str, Any], checkout: Path = TESTS.parent, python: str | Path = sys.executable) -> Any:
    """Return the results from another process, because playing patches the clock and the services."""
    variables = os.environ | {"PYTHONPATH": f"{checkout}{os.pathsep}{TESTS}"}
    command = [python, "-P", "-m", "releases.replay.playing"]
    return json.loads(subprocess.check_output(command, input=json.dumps(sequences), env=variables, text=True))


def records() -> dict[str, Any]:
    return {version: files.read(version, "sequences") for version in files.versions("sequences")}


def accepted() -> list[dict[str, Any]]:
    return yaml.safe_load(Path(__file__).with_name("accepted.yaml").read_text())


def unaccepted(found: Iterable[str], entries: list[dict[str, Any]]) -> list[str]:
    patterns = _patterns(entries)
    return [line for line in found if not any(matches(pattern, line) for pattern in patterns)]


def stale(found: Iterable[str], entries: list[dict[str, Any]]) -> list[str]:
    return [pattern for pattern in _patterns(entries) if not any(matches(pattern, line) for line in found)]


def matches(pattern: str, line: str) -> bool:
    """Return whether they are equal, with any text for each `…`."""
    return bool(re.fullmatch(".*".join(map(re.escape, pattern.split("…"))), line))


def _patterns(entries: list[dict[str, Any]]) -> list[str]:
    return [line for each in entries for line in each["lines"].splitlines()]
