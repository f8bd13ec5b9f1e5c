"""Collect one decision, while the rule of a step reads the snapshot."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from services.console.records import steps
from services.console.records.progress import Event
from services.console.records.watches import PLATFORM
from services.console.rollout.asking import Asking
from services.console.rollout.snapshot import Decision, Part, Role, Snapshot


class Turn(Asking):
    """A draft of the decision. Nothing happens until the machine carries that out."""

    def __init__(self, snapshot: Snapshot) -> None:
        super().__init__(snapshot.answers)
        self.snapshot, self.job, self.journal, self.now = snapshot, snapshot.job, snapshot.journal, snapshot.now
        self.again = False
        self._marks, self._stores = dict(snapshot.marks), False

    def decision(self) -> Decision:
        """Return the finished decision."""
        return Decision(tuple(self.requests), self.journal, self._marks, self._stores, self.again)

    @property
    def step(self) -> str:
        """Return the step, as far as it is decided."""
        return steps.of(self.journal)

    @property
    def main(self) -> Part:
        """Return the process that the job names."""
        return self.snapshot.parts[0]

    def parts(self, *roles: Role) -> list[Part]:
        """Return the parts with these roles."""
        return [each for each in self.snapshot.parts if each.role in roles]

    @property
    def is_stopped(self) -> bool:
        """Return whether a person has stopped it. `rollback` during the platform's rollback wants the same result."""
        return bool(self.job.stopped_by) and self.job.by != PLATFORM and not self.journal.final

    # -- the journal -------------------------------------------------------------------------------------------

    def go(self, step: str, *, is_cut_short: bool = False, **changes: Any) -> None:
        """Enter the next step."""
        self.store(**changes)
        self.journal = steps.entered(self.journal, step, is_cut_short=is_cut_short)

    def store(self, **changes: Any) -> None:
        """Change the journal, and have it stored."""
        self.remember(**changes)
        self._stores = True

    def remember(self, **changes: Any) -> None:
        """Change what the next leader can do without."""
        self.journal = replace(self.journal, **changes)

    def say(self, *events: Event | str, once: bool = False) -> None:
        """Add events. `once`: leave out those that people have seen."""
        for event in (Event(each) if isinstance(each, str) else each for each in events):
            kept = self.journal.events
            if not (once and any(each["text"] == event.text for each in kept)):
                at = round(self.now - self.job.at, 1)
                added = {"n": len(kept) + 1, "at": at, "text": event.text, "lines": list(event.lines)}
                self.store(events=[*kept, added | ({"pause": event.pause} if event.pause else {})])

    # -- timers and counters, which start again with each step and each leader -----------------------------------

    def waited(self, name: str, subject: str = "") -> float:
        """Return the seconds since a turn first asked for this timer with this subject."""
        if name not in self._marks or self._marks[name][0] != subject:
            self._marks[name] = subject, self.snapshot.clock
        return self.snapshot.clock - self._marks[name][1]

    def every(self, name: str, seconds: float) -> bool:
        """Return whether a period is over, and then start the next one."""
        if self.waited(name) < seconds:
            return False
        self._marks[name] = "", self.snapshot.clock
        return True

    def count(self, name: str) -> int:
        """Return how many turns have counted this, including this one."""
        number = int(self._marks.get(name, ("", 0))[1]) + 1
        self._marks[name] = "", number
        return number
