"""Read a console's request for `utopia exec`, and limit the number of sessions on this agent."""

from __future__ import annotations

import fcntl
import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

MOST_BYTES = 64 * 1024
MOST_SESSIONS = 16  # listener.py allows more processes, so `utopia data` still works


class RefusedError(Exception):
    """No session starts. The console has a message for each `reason`; the text has the details."""

    def __init__(self, status: int, reason: str, text: str) -> None:
        super().__init__(text)
        self.status, self.reason = status, reason


@dataclass(frozen=True)
class Request:
    """`app`: Marathon's id. An empty `command` is a shell. `term` is TERM, or empty without a terminal."""

    app: str
    task: str
    command: list[str]
    term: str
    rows: int
    columns: int
    attach: bool = False  # to the task's own command, which waits for its input
    port: int = 0  # of the container, for `utopia forward` instead of a command


def parse(body: bytes) -> Request:
    """Return the request in a JSON document. Raise RefusedError, also for a key such as `user`."""
    try:
        request = Request(**json.loads(body))
    except (ValueError, TypeError, RecursionError) as error:
        raise RefusedError(400, "invalid", str(error)) from error
    texts = [request.app, request.task, request.term, *request.command] if isinstance(request.command, list) else [None]
    if not all(isinstance(text, str) and "\0" not in text for text in texts):
        raise RefusedError(400, "invalid", "app, task, term and the words of command must be texts without NUL")
    if not all(type(each) is int and 0 <= each <= 0xFFFF for each in (request.rows, request.columns, request.port)):
        raise RefusedError(400, "invalid", "port, rows and columns must be 0 to 65535")
    if type(request.attach) is not bool:
        raise RefusedError(400, "invalid", "attach must be true or false")
    return request


@contextmanager
def place(folder: Path) -> Iterator[None]:
    """Hold one of the agent's places for sessions. Raise RefusedError if all are taken.

    Each session is a process, and the kernel releases its lock however it exits.
    """
    for number in range(MOST_SESSIONS):
        with (folder / f"session-{number}").open("w") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            yield
            return
    raise RefusedError(429, "full", f"it has {MOST_SESSIONS} sessions, which is the limit")
