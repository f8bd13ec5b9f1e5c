"""Use a real terminal (tmux): type a command, wait until it exits, and read the screen."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
import uuid
from pathlib import Path
from typing import NamedTuple, Self

from harness.waiting import eventually

_STATUS = re.compile(r"^\[status (\d+)\]$", re.MULTILINE)


class Shown(NamedTuple):
    """The text on the screen after a command, and its exit status."""

    text: str
    status: int


class Terminal:
    """A shell in `folder`, in a terminal of 140 columns. The programs of the test's Python come first in its PATH."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._tmux = ["tmux", "-L", f"utopia-{uuid.uuid4().hex[:8]}", "-f", "/dev/null"]

    def __enter__(self) -> Self:
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        environment = {**os.environ, "PATH": path, "LC_ALL": "C.UTF-8"}
        size = ["-x", "140", "-y", "50"]
        shell = ["env", "-u", "ENV", "PS1=[status $?]\n$ ", "sh"]
        # A test in the background ignores SIGINT, and so would all programs in the terminal.
        start = [
            "env",
            "--default-signal=INT",
            *self._tmux,
            "new-session",
            "-d",
            *size,
            "-c",
            str(self._folder),
            *shell,
        ]
        subprocess.run(start, env=environment, check=True)
        self._run("set-option", "history-limit", "5000")
        self.wait_for("[status 0]")  # part of the prompt
        return self

    def __exit__(self, *_: object) -> None:
        subprocess.run([*self._tmux, "kill-server"], check=False, capture_output=True)

    def run(self, command: str, *, seconds: float = 60) -> Shown:
        """Run a command to its end."""
        self.type(command)
        return self.finished(seconds)

    def type(self, command: str) -> None:
        """Clear the screen, and start a command."""
        self._run("send-keys", "-R")
        self._run("clear-history")
        self._run("send-keys", "-l", command)
        self.press("Enter")

    def press(self, key: str) -> None:
        """Press a key, for example C-c."""
        self._run("send-keys", key)

    def wait_for(self, text: str, seconds: float = 60) -> str:
        """Wait until the screen shows a text. Return the whole screen."""
        eventually(lambda: text in self.screen(), seconds, lambda: f"no {text!r} on the screen:\n{self.screen()}")
        return self.screen()

    def finished(self, seconds: float = 60) -> Shown:
        """Wait for the end of the command."""
        eventually(lambda: _STATUS.search(self.screen()), seconds, lambda: f"still running:\n{self.screen()}")
        screen = self.screen()
        found = _STATUS.search(screen)
        assert found
        return Shown(screen[: found.start()].partition("\n")[2], int(found[1]))

    def screen(self) -> str:
        """Return all lines since the command was typed, without the spaces at their ends."""
        return "\n".join(line.rstrip() for line in self._run("capture-pane", "-p", "-J", "-S", "-").splitlines())

    def _run(self, *words: str) -> str:
        result = subprocess.run([*self._tmux, *words], capture_output=True, text=True, check=False)
        assert result.returncode == 0, f"{shlex.join(words)}: {result.stderr}"
        return result.stdout
