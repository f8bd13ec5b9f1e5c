"""Say what a run is doing while it has no other line for a pipe, so that a log never looks as if it hangs."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from bootstrap.base.board import Board
from bootstrap.base.events import Event

SECONDS = 15.0


class Pulse:
    """Calls `say(phase, text)` for every running phase, after SECONDS without a line."""

    def __init__(self, say: Callable[[str, str], None]) -> None:
        self._say = say
        self._last_line = time.monotonic()
        self._board = Board("", 0, self._last_line)
        self._lock = threading.Lock()

    def hear(self, event: Event, now: float, *, printed: bool) -> None:
        """Process an event. `printed`: it got a line of its own."""
        with self._lock:
            self._board.hear(event, now)
            if printed:
                self._last_line = now

    def beat(self, now: float) -> float:
        """Speak if it is time. Return the seconds until it can be time again."""
        with self._lock:
            if now - self._last_line >= SECONDS:
                self._last_line = now
                for phase, text in self._board.steps().items():
                    self._say(phase, f"working: {text}")
            return self._last_line + SECONDS - now

    @contextmanager
    def beating(self) -> Iterator[None]:
        """Beat inside the block."""
        ended = threading.Event()

        def loop() -> None:
            while not ended.wait(self.beat(time.monotonic())):
                pass

        thread = threading.Thread(target=loop, name="pulse", daemon=True)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()
