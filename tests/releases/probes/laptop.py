"""Run commands in this process, as a user whose folders are empty."""

from __future__ import annotations

import contextlib
import io
import json
import os
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import yaml


@contextlib.contextmanager
def home() -> Iterator[Path]:
    """Yield the current folder. State, cache and logins are below it."""
    with tempfile.TemporaryDirectory() as name, contextlib.chdir(name):
        folders = {"UTOPIA_STATE_DIR": "state", "UTOPIA_CACHE_DIR": "cache", "XDG_CONFIG_HOME": "config"}
        variables = {variable: f"{name}/{folder}" for variable, folder in folders.items()}
        with mock.patch.dict(os.environ, variables, UTOPIA_TOKEN="", no_proxy="127.0.0.1"):
            yield Path(name).resolve()


def topology(name: str, document: Any) -> str:
    """Write a topology below the current folder, and return its path."""
    path = Path(name, "cluster.yaml").resolve()
    path.parent.mkdir(exist_ok=True)
    path.write_text(yaml.safe_dump(json.loads(json.dumps(document)), sort_keys=False))  # the copy has no anchors
    return str(path)


def run(main: Callable[[list[str]], int], words: str, typed: str = "") -> tuple[int, list[Any]]:
    """Return the exit status of a command with --json, and the documents that it prints."""
    out, stdin = io.StringIO(), io.TextIOWrapper(io.BytesIO(typed.encode()))
    with mock.patch("signal.signal"), mock.patch("sys.stdin", stdin), contextlib.redirect_stdout(out):
        status = main([*words.split(), "--json"])
    return status, documents(out.getvalue())


def documents(text: str) -> list[Any]:
    """Return the JSON documents that follow each other in a text."""
    found = []
    while text := text.lstrip():
        document, end = json.JSONDecoder().raw_decode(text)
        found.append(document)
        text = text[end:]
    return found
