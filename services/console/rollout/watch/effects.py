"""Define what a watch can change. apply.py does it. As for a change, the leader can stop after any effect."""

from __future__ import annotations

from dataclasses import dataclass

from services.console.records.watches import Watch
from services.console.rollout.effects import Effect


@dataclass(frozen=True)
class Save(Effect[None]):
    """Store the watch."""

    watch: Watch


@dataclass(frozen=True)
class RollBack(Effect[bool]):
    """Request an ordinary rollback to the previous release. False: it would change nothing.

    It may be refused with ConsoleError. The lock and the version `base` refuse a repetition.
    """

    base: str
    why: str


@dataclass(frozen=True)
class Finish(Effect[None]):
    """Delete the watch. `result`: that of the release, if this turn has given the verdict."""

    result: str = ""
