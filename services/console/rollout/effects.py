"""Define what a decision can change. apply.py does it.

A leader can stop after any effect, before it has stored the journal. So each effect is harmless if it is repeated, or
the next snapshot shows that it was done.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple

from services.console.platform.marathon import App, Sent
from services.console.records.documents import Json
from services.console.rollout.snapshot import Part, Request, T
from services.console.runs.run import Run
from utopia_lib.service.slowness import stretched

ASK_SECONDS = stretched(30.0)  # for a request to a host that needs no work


class Effect(Request[T]):
    """It changes something outside the journal."""


class AtScheduler(Effect[T]):
    """The scheduler may refuse it with RejectedError."""


class InRecords(Effect[T]):
    """It changes the console's own documents."""


@dataclass(frozen=True)
class Put(AtScheduler[Sent]):
    """Give a part its definition of the new release."""

    part: Part


@dataclass(frozen=True)
class Scale(AtScheduler[Sent]):
    """`overrules`: it replaces a deployment in progress."""

    id: str
    instances: int
    overrules: bool = False


@dataclass(frozen=True)
class Restore(AtScheduler[Sent]):
    """Return to a former version. `overrules`: it replaces a deployment in progress."""

    id: str
    version: str
    overrules: bool = False


@dataclass(frozen=True)
class Restart(AtScheduler[Sent]):
    """Replace all instances."""

    id: str


@dataclass(frozen=True)
class Remove(AtScheduler[Sent]):
    """Remove an application that has no deployment in progress."""

    id: str


@dataclass(frozen=True)
class Discard(AtScheduler[bool]):
    """Remove an application in any state."""

    id: str


@dataclass(frozen=True)
class Revert(AtScheduler[Sent]):
    """Stop a deployment, and start one that undoes it."""

    deployment: str


@dataclass(frozen=True)
class Abandon(AtScheduler[None]):
    """Stop a deployment. Its instances stay."""

    deployment: str


@dataclass(frozen=True)
class Resize(AtScheduler[None]):
    """Scale a canary, also while its instances start."""

    app: App
    instances: int


@dataclass(frozen=True)
class Kill(AtScheduler[None]):
    """Stop one instance."""

    id: str
    task: str


@dataclass(frozen=True)
class StartCommand(AtScheduler[Run]):
    """Start the release command. The scheduler starts each id once."""


@dataclass(frozen=True)
class StopRun(AtScheduler[Run | None]):
    """Begin to stop a run."""

    id: str


@dataclass(frozen=True)
class Route(Effect[None]):
    """Lead exactly these host names to the application. The router may refuse it with RouteError."""

    hosts: list[str]


@dataclass(frozen=True)
class AskHost(Effect[Json]):
    """Send a request about the application's folder. It may fail with AgentError."""

    method: str
    host: str
    path: str
    seconds: float | None = ASK_SECONDS


@dataclass(frozen=True)
class LeavePair(Effect[str]):
    """Take the next step of standby/leaving.py. The result is what that waits for, or empty at its end."""

    gives_up: bool = False


class Work(NamedTuple):
    """What people have not seen of long work, and its result once it is done."""

    news: list[str]
    result: Json | None


class Long(Effect[Work]):
    """The first request starts it, and later ones ask how far it is. It ends with its step, or with AgentError."""


@dataclass(frozen=True)
class Measure(Long):
    """Drop unfinished copies on the target. The result has `free` there, and the `bytes` that a copy needs."""


@dataclass(frozen=True)
class Copy(Long):
    """Copy the folder or backup to the target, and verify it. The result has `copy` and `inode`."""


@dataclass(frozen=True)
class Record(InRecords[None]):
    """Change fields of the release's record."""

    fields: Json


@dataclass(frozen=True)
class RecordMove(InRecords[None]):
    """Record the new host for all earlier releases."""


@dataclass(frozen=True)
class RecordRemoval(InRecords[None]):
    """Record that nothing is left of a first release that never ran."""


@dataclass(frozen=True)
class RecordPause(InRecords[None]):
    """Record that a `scale` has paused or resumed autoscaling."""


@dataclass(frozen=True)
class RecordSeed(InRecords[None]):
    """Record that the release command has succeeded, so that a preview's databases are not seeded again."""


@dataclass(frozen=True)
class Prune(InRecords[None]):
    """Delete the oldest releases."""


@dataclass(frozen=True)
class BeginWatch(InRecords[Json | None]):
    """Start the watch of a live release, and return its announcement. `is_suspect`: see `Watch.suspect`."""

    app: App
    is_suspect: bool = False


@dataclass(frozen=True)
class CloseLock(InRecords[bool]):
    """Write the lock, so that a `scale` which saw an earlier stage of the canary fails. False: one was faster.

    With `scaled`, the job and its release take the numbers of instances that the application has now.
    """

    scaled: App | None = None


@dataclass(frozen=True)
class Announce(InRecords[None]):
    """Queue a message for the team's webhook. Its id is the same each time."""

    body: Json
    is_pause: bool = False


@dataclass(frozen=True)
class Audit(InRecords[None]):
    """Write an audit record about the release."""

    by: str
    action: str
    result: str
    details: Json = field(default_factory=dict)


@dataclass(frozen=True)
class Unlock(InRecords[None]):
    """Return the lock, if the job still has it. Clients see the end after this."""
