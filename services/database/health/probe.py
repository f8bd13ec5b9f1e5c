"""Define what a probe of a server finds."""

from __future__ import annotations

import threading
from abc import ABC, abstractmethod
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path
from typing import ClassVar

from .blocking import Blocker

MEMORY = Path("/dev/shm")  # noqa: S108 - the container's own, and writable while its disk is full
PROTECTED = MEMORY / "database-full"  # while it exists, MariaDB starts read-only, and Redis syncs every second
PATIENCE = 300  # s. A hanging server keeps the session of each probe that gives up
SLOW = 1  # s


class Cause(StrEnum):
    """Why a client cannot commit. The console has a text for each value."""

    NONE = ""
    DISK_FULL = "disk-full"
    DISK_FAILS = "disk-fails"
    CONNECTIONS = "connections"
    READ_ONLY = "read-only"
    PASSWORD = "password"  # noqa: S105 - no secret
    RECOVERY = "recovery"
    HANGS = "hangs"
    MEMORY_FULL = "memory-full"
    REFUSED = "refused"


class RefusedError(Exception):
    """The server has answered with an error. The text is only its code, because its message can quote data."""


@dataclass
class Sample:
    """`slow`: queries without their values, each with its seconds and the time at which it ran."""

    connections: int | None = None
    most_connections: int | None = None
    slow: list[tuple[str, float, float]] = field(default_factory=list)
    blocker: Blocker | None = None
    lag: int | None = None  # bytes that a connected standby lacks


class Probe(ABC):
    """Methods that use the server raise RefusedError and OSError."""

    causes: ClassVar[dict[str, Cause]]  # by the code of an error
    reserve: ClassVar[int] = 0  # bytes that a start after a crash needs

    def __init__(self, password: str) -> None:
        self._password = password
        self.due = threading.Event()  # set it to have the next probe at once

    def facts(self) -> dict[str, object]:
        """Return what the report says besides, without using the server."""
        return {}

    @abstractmethod
    def sample(self) -> Sample:
        """Return what the server is doing."""

    @abstractmethod
    def connect(self) -> None:
        """Log in as applications do, while the disk takes no writes."""

    @abstractmethod
    def commit(self) -> None:
        """Log in as applications do, and commit."""

    @abstractmethod
    def disconnect(self) -> int:
        """End the sessions of applications, and return their number."""

    @abstractmethod
    def allow_writes(self) -> None:
        """Undo the settings that make the server read-only."""

    def protect(self, *, full: bool) -> None:
        """Prepare the server for a full disk, or end that state. Do not wait for it: the next probe changes it."""
        if full:
            PROTECTED.touch()
