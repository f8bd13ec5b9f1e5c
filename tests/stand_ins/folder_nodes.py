"""Nodes that are folders of this computer: the real scripts of lock and shared state run in them, without SSH."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

from bootstrap.base.errors import UnreachableError
from bootstrap.base.process import Result

_OURS = re.compile(r"/(var/lib/utopia|srv/utopia|run/utopia|etc/salt|etc/utopia)")


class LocalScript:
    """A script with the interface of `Dialogue`."""

    def __init__(self, script: str) -> None:
        self.process = subprocess.Popen(["bash", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def ask(self, text: bytes) -> str:
        """Send text, and return the next line."""
        assert self.process.stdin and self.process.stdout
        try:
            self.process.stdin.write(text)
            self.process.stdin.flush()
        except (OSError, ValueError) as error:
            raise UnreachableError("the script has exited") from error
        return self.process.stdout.readline().decode().rstrip("\n")

    def close(self) -> None:
        """End its input, and wait for its exit."""
        assert self.process.stdin and self.process.stdout
        with suppress(BrokenPipeError):
            self.process.stdin.close()
        self.process.wait(60)
        self.process.stdout.close()


class FolderNodes:
    """Stands for `Hosts`. Our absolute paths lead into one folder per node."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def moved(self, node: str, text: str) -> str:
        """Return a script or a path for a node."""
        return _OURS.sub(lambda match: f"{self.folder / node}{match[0]}", text)

    def run(self, node: str, command: str, *, stdin: str = "", **_options: Any) -> Result:
        """Run a command for a node."""
        words = ["sh", "-c", self.moved(node, command)]
        done = subprocess.run(words, input=stdin, capture_output=True, text=True, check=False)
        return Result(node, done.returncode, done.stdout, done.stderr)

    def run_all(self, command: str, nodes: Iterable[str], **options: Any) -> dict[str, Result]:
        """Run a command for several nodes."""
        return {node: self.run(node, command, **options) for node in nodes}

    def close(self) -> None:
        """Close nothing."""


class FolderDisks(FolderNodes):
    """Nodes with a whole /var/lib each, whose commands take and give streams."""

    def moved(self, node: str, text: str) -> str:
        """Return a script or a path for a node."""
        return text.replace("/var/lib/", f"{self.folder / node}/")

    def run(self, node: str, command: str, *, stdin: Any = "", **options: Any) -> Result:
        """Run a command for a node."""
        words = ["sh", "-c", self.moved(node, command)]
        done = subprocess.run(words, stdin=stdin or subprocess.DEVNULL, capture_output=True, text=True, check=False)
        for line in done.stdout.splitlines() if "on_line" in options else ():
            options["on_line"](line)
        return Result(node, done.returncode, "" if "on_line" in options else done.stdout, done.stderr)
