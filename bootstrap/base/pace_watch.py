"""Run salt/_modules/pace.py on nodes, and pass its reports to `pace`. On an ordinary machine, it exits at once."""

from __future__ import annotations

import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress

from bootstrap.base import pace, paths, process

PROGRAM = ("python3", "-I", "-S", "-c", "exec(eval(input()))", "utopia-pace")  # it exits when its input ends
AT_ONCE = 32  # each is a process on this computer
_AGAIN_SECONDS = 60.0  # between two measurements of a node that is not known to be slow
_RECONNECT_SECONDS = 5.0
_REPORT = re.compile(rb"(\d{1,3}) (\d(?:\.\d+)?) ?(\S*)\n")  # the user's shell may print other lines


class Watch:
    """Measures in the background. A node that cannot be measured keeps the ordinary limits.

    `addresses`: by node. `command` returns the words that run PROGRAM on a node, or none. `say` gets node and text.
    """

    def __init__(
        self, addresses: Mapping[str, str], command: Callable[[str], Sequence[str]], say: process.Progress
    ) -> None:
        self._addresses, self._command, self._say = addresses, command, say
        self._programs = process.Programs(process.ALL)
        self._closed = threading.Event()
        self._news = threading.Condition()
        self._running: set[str] = set()
        self._begun: dict[str, float] = {}
        self._heard: set[str] = set()
        self._said: set[tuple[str, str]] = set()

    def measure(self, nodes: Iterable[str]) -> None:
        """Start to measure nodes, unless that was just done."""
        with self._news:
            for node in nodes:
                is_recent = node in self._begun and time.monotonic() - self._begun[node] < _AGAIN_SECONDS
                if is_recent or node in self._running or len(self._running) >= AT_ONCE:
                    continue
                if node in self._addresses and (words := self._command(node)):
                    self._begun[node] = time.monotonic()
                    self._running.add(node)
                    threading.Thread(target=self._follow, args=(node, words), name="pace", daemon=True).start()

    def try_again(self) -> None:
        """Measure the nodes that have never reported: their machines have just started."""
        with self._news:
            self._begun = {node: at for node, at in self._begun.items() if node in self._heard}
            self.measure(node for node in list(self._addresses)[:AT_ONCE] if node not in self._heard)

    def followed(self, seconds: float) -> list[str]:
        """Return the nodes that are slow, or have not answered after `seconds`."""
        with self._news:
            self._news.wait_for(lambda: self._running <= self._heard, seconds)
            return sorted(node for node in self._running if node not in self._heard or pace.slowness(node) > 1)

    def measured(self) -> dict[str, int]:
        """Return the slowness of each node that has reported."""
        with self._news:
            return {node: pace.slowness(node) for node in self._heard}

    def close(self) -> None:
        """Stop measuring."""
        self._closed.set()
        self._programs.stop()

    def _follow(self, node: str, words: Sequence[str]) -> None:
        process.current.set(self._programs)
        while True:
            with suppress(OSError, process.StoppedError):  # the run's own connections report such a fault better
                self._read(node, words)
            pace.hear(node, self._addresses[node], pace.slowness(node))
            if pace.slowness(node) == 1 or self._closed.wait(_RECONNECT_SECONDS):  # a slow node may be rebooting
                break
        with self._news:
            self._running.remove(node)
            self._news.notify_all()

    def _read(self, node: str, words: Sequence[str]) -> None:
        # Without a terminal, ssh cannot ask a question.
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL, "start_new_session": True}
        source = (paths.SALT / "_modules/pace.py").read_bytes()
        with process.started(words, stdin=subprocess.PIPE, **options) as child:
            assert child.stdin  # noqa: S101 - it is a pipe
            child.stdin.write(b"%r\n" % source)
            child.stdin.flush()
            for report in filter(None, map(_REPORT.fullmatch, child.stdout or ())):
                self._hear(node, int(report[1]), float(report[2]), report[3].decode(errors="replace"))

    def _hear(self, node: str, factor: int, speed: float, crashing: str) -> None:
        pace.hear(node, self._addresses[node], factor, speed)
        if factor > 1 and (node, crashing) not in self._said:
            self._said.add((node, crashing))
            slow = f"a slow machine: while it works, time limits are up to {factor} times as long"
            self._say(node, f"{crashing} keeps crashing, so waits get no more time" if crashing else slow)
        with self._news:
            self._heard.add(node)
            self._news.notify_all()
