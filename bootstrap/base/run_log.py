"""Write the log of a run: every event with its time, in a file that only its owner can read."""

from __future__ import annotations

import os
import threading
import time
from pathlib import Path

from bootstrap.base.events import Event


class RunLog:
    """Writes a new file at `path`, unless it `continues` that one. The previous log becomes `<name>.1`."""

    def __init__(self, path: Path, *, continues: bool = False) -> None:
        if path.exists() and not continues:
            path.replace(path.with_name(f"{path.name}.1"))
        flags = os.O_WRONLY | os.O_CREAT | (os.O_APPEND if continues else os.O_EXCL)
        self._file = os.fdopen(os.open(path, flags, 0o600), "w", encoding="utf-8")
        self._lock = threading.Lock()

    def write(self, event: Event) -> None:
        """Add a line at once. After the end of the run, do nothing, because threads may still report."""
        when = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime())
        node = f" {event.node}:" if event.node else ""
        with self._lock:
            if not self._file.closed:
                self._file.write(f"{when} [{event.phase}]{node} {event.text}\n")
                self._file.flush()

    def __enter__(self) -> RunLog:
        return self

    def __exit__(self, *_error: object) -> None:
        with self._lock:
            self._file.close()
