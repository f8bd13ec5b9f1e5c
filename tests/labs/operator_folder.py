"""An operator's folder as the current one, with its own state folder and cache, and without a terminal."""

from __future__ import annotations

from pathlib import Path

import pytest

from bootstrap import cli
from bootstrap.base import terminal

VALUES = {
    "admin": "10.20.0.10",
    "control": "10.20.0.11",
    "agent": "10.20.0.[21:22]",
    "edge": "10.20.0.31",
    "domain": "apps.test",
    "user": "ops",
}


def enter(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    folder = tmp_path / "our platform"
    folder.mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setattr(terminal, "present", lambda: False)
    return folder


def init(name: str, *words: str, **values: str) -> int:
    return cli.main(["init", name, *words, *(f"--{key}={value}" for key, value in (VALUES | values).items())])


def write(name: str, text: str) -> None:
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text)


def add(env: str, text: str) -> None:
    """Put keys in place of the empty `states` of a new topology."""
    path = Path(env, "cluster.yaml")
    path.write_text(path.read_text().replace("states: {}", text))
