"""Temporary files disappear with the program, however it ends."""

from __future__ import annotations

import os
import secrets
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from harness.waiting import eventually

from bootstrap.base import paths

# It starts a program that creates files until it is stopped, or until their folder is gone.
PROGRAM = """
from bootstrap import cli
from bootstrap.base import process
from bootstrap.cli import plan

def run(args, report):
    process.run(["sh", "-c", 'while mktemp >>"$NAMES"; do sleep 0.01; done'], timeout=600)

plan.run = run
cli.main()
"""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return an empty folder for temporary files."""
    made = tmp_path / "temporary"
    made.mkdir()
    return made


@contextmanager
def started(folder: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Yield a program that has temporary files. Wait for its end."""
    names = folder.with_name(secrets.token_hex(4))
    environment = {**os.environ, "TMPDIR": str(folder), "NAMES": str(names)}
    command = ["env", "--default-signal=INT,HUP", sys.executable, "-c", PROGRAM, "plan"]
    program = subprocess.Popen(command, env=environment, cwd=paths.CHECKOUT, stderr=subprocess.DEVNULL)
    try:
        eventually(lambda: names.exists() and names.read_text(), 60, "it has no temporary files")
        assert names.read_text().startswith(f"{folder}/utopia-run-")
        yield program
        program.wait(60)
    finally:
        program.kill()
        program.wait()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_nothing_is_left_after_an_interruption(folder: Path, number: signal.Signals) -> None:
    with started(folder) as program:
        program.send_signal(number)
    assert list(folder.iterdir()) == []


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGHUP])
def test_the_next_program_removes_what_was_left(folder: Path, number: signal.Signals) -> None:
    with started(folder) as running:
        with started(folder) as killed:
            killed.send_signal(number)
        assert len(list(folder.iterdir())) == 2
        command = [sys.executable, "-m", "bootstrap.cli", "plan", "--env", "small"]
        subprocess.run(command, env={**os.environ, "TMPDIR": str(folder)}, cwd=paths.CHECKOUT, check=True)
        assert len(list(folder.iterdir())) == 1, "another program still runs"
        running.terminate()
    assert list(folder.iterdir()) == []
