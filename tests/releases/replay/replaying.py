"""Replay a record with the present code, and judge the differences by accepted.yaml."""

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
from releases.replay import differences

TESTS = Path(__file__).parents[2]
ACCEPTED = Path(__file__).with_name("accepted.yaml")


def replay(record: dict[str, Any]) -> dict[str, str]:
    """Return each difference, with the command and the errors of its step."""
    results, found = play(record["sequences"]), {}
    for name, sequence in record["sequences"].items():
        steps = zip(sequence["steps"], record["results"][name].items(), results[name], strict=False)
        for step, (number, then), now in steps:  # none follows a step that hangs
            for each in differences.between(then, now):
                found[f"{name}, step {number}: {each}"] = f"$ {step['run']}\n{now.get('errors', '')}"
    return found


def play(sequences: dict[str, Any]) -> Any:
    """Return the results from another process, because playing patches the clock and the services."""
    variables = os.environ | {"PYTHONPATH": f"{TESTS.parent}{os.pathsep}{TESTS}"}
    command = [sys.executable, "-P", "-m", "releases.replay.playing"]
    return json.loads(subprocess.check_output(command, input=json.dumps(sequences), env=variables, text=True))


def accepted() -> list[dict[str, Any]]:
    return yaml.safe_load(ACCEPTED.read_text())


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
