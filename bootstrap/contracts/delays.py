"""Record why the current check takes long, and report it while the check runs."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from bootstrap.base.events import brief
from bootstrap.contracts.verdict import Check

_SLOW_SECONDS = 5.0  # a check that takes longer is reported, even if it has not failed
_LOOK_SECONDS = 1.0


class Delays:
    """The running check, its last failure, and the nodes with open requests."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._say: Callable[[str], None] = lambda _text: None
        self._check: Check | None = None
        self._since = 0.0
        self._failure = self._said = ""
        self._awaited: list[str] = []

    @contextmanager
    def reporting(self, say: Callable[[str], None]) -> Iterator[None]:
        """Pass each new reason to `say` inside the block."""
        self._say, ended = say, threading.Event()
        threading.Thread(target=self._watch, args=(ended,), name="delays", daemon=True).start()
        try:
            yield
        finally:
            ended.set()

    @contextmanager
    def checking(self, check: Check) -> Iterator[None]:
        """Attribute the delays inside the block to this check."""
        with self._lock:
            self._check, self._since, self._failure, self._said = check, time.monotonic(), "", ""
        try:
            yield
        finally:
            with self._lock:
                self._check = None
                if self._said:  # a display shows a line until the next one
                    self._say("running the checks")

    @contextmanager
    def awaiting(self, node: str) -> Iterator[None]:
        """Record an open request. Checks share requests, so the check of one node may wait for another node."""
        self._awaited.append(node)
        try:
            yield
        finally:
            self._awaited.remove(node)

    def failing(self, why: str) -> None:
        """Report why the running check is repeated. Testinfra's messages end with the whole command, which is cut."""
        self._failure = why.strip().partition("\n")[0].partition("CommandResult(")[0].removesuffix(" for ")
        self._look()

    def _watch(self, ended: threading.Event) -> None:
        while not ended.wait(_LOOK_SECONDS):
            self._look()

    def _look(self) -> None:
        with self._lock:
            if not self._check or not (self._failure or time.monotonic() - self._since > _SLOW_SECONDS):
                return
            if self._failure:
                text = f"waiting for {self._check}: {self._failure}"
            elif nodes := sorted(set(self._awaited)):
                text = f"waiting for answers of {brief(nodes)}; the current check is {self._check}"
            else:
                text = f"waiting for {self._check}"
            if text != self._said:
                self._said = text
                self._say(text)


DELAYS = Delays()
