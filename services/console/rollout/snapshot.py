"""Define all that a decision knows, and what it returns."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any, Generic, TypeVar

from services.console.platform.marathon import App
from services.console.records.documents import Job, Journal

T = TypeVar("T")
Marks = Mapping[str, tuple[str, float]]  # timers and counters of one step, each with its subject. They are not stored


class Request(Generic[T]):
    """A question or an effect, whose answer is a T. Equal ones are carried out once in a turn."""


Answers = tuple[tuple[Request[Any], Any], ...]


class Role(Enum):
    """What a part is to its change."""

    MAIN = auto()  # the process that the job names
    WORKER = auto()
    DROPPED = auto()  # a worker that is removed at the end
    CANARY = auto()


@dataclass(frozen=True, slots=True)
class Part:
    """One application in the scheduler that a change touches. `app` is None if it does not exist."""

    role: Role
    name: str
    id: str
    base: str = ""  # the version to which a rollback returns; empty if there was none
    had_instances: bool = False
    app: App | None = field(default=None, compare=False)

    @property
    def version(self) -> str:
        """Return its present version, or an empty text."""
        return self.app.version if self.app else ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Snapshot:
    """`now` is Unix time, and `clock` is monotonic. An answer can be the error with which its request was refused."""

    job: Job
    journal: Journal
    now: float
    clock: float
    parts: tuple[Part, ...] = ()  # the main one first; none in steps that need no scheduler
    is_original: bool = False  # the scheduler is Marathon
    restored: str = ""  # the platform's backup, if it was taken during this change and has been restored
    marks: Marks = field(default_factory=dict)
    answers: Answers = ()


@dataclass(frozen=True, slots=True)
class Decision:
    """The requests come first, in order. Without a journal, or after a refusal, decide again with their answers."""

    requests: tuple[Request[Any], ...]
    journal: Journal | None = None
    marks: Marks = field(default_factory=dict)
    stores: bool = False  # otherwise only timers differ, and the next leader would wait a little longer
    again: bool = False  # the next turn follows at once
