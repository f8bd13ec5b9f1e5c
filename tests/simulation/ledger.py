"""Follow each change through the stored data, from the moment that it has the lock until it returns the lock."""

import re
from dataclasses import dataclass, field

from simulation.stored import CONSOLE, DEFINITIONS, LOCKS, owner

_JOURNAL = re.compile(rf"{CONSOLE}/apps/[^/]+/events/\d+")


@dataclass
class Change:
    """`before`: the definitions at its start. `why` is the tag of a user's command."""

    app: str
    do: str
    why: str
    release: int
    makes_release: bool
    began: float
    before: dict
    rule_before: list
    journal: dict = field(default_factory=dict)
    ended: float | None = None

    @property
    def end(self):
        return self.journal.get("end")

    @property
    def step(self):
        stage = self.journal.get("canary", {}).get("stage", "starting") if self.journal.get("step") == "canary" else ""
        return f"canary {stage}" if stage else self.journal.get("step", "accepted")

    def __str__(self):
        return f"{self.do} ({self.why}, release {self.release})"


class Ledger:
    """`changes`: by id. The functions in `on_begin`, `on_step` and `on_end` get a Change."""

    def __init__(self, loop, story, stored):
        self.changes, self.on_begin, self.on_step, self.on_end = {}, [], [], []
        self._loop, self._story, self._stored = loop, story, stored
        self._early = {}  # journals that were stored before their lock
        stored.tree.observers.append(self._written)

    def of(self, app):
        return [each for each in self.changes.values() if each.app == app]

    def active(self, app):
        """Return the change that has the lock, and a `scale` beside its canary."""
        return [each for each in self.of(app) if each.ended is None]

    def _written(self, event, path):
        if event == "CHILD":
            return
        if path.startswith(f"{LOCKS}/"):
            self._locked(owner(path), self._stored.document(path))
        elif _JOURNAL.fullmatch(path) and (journal := self._stored.document(path)):
            self._advanced(journal)
        elif path.rpartition("/")[0] == DEFINITIONS and event == "CHANGED":
            self._story.note(owner(path), f"the scheduler wants {self._stored.definitions(owner(path))}")

    def _locked(self, app, lock):
        jobs = {job["id"]: job for job in (lock, lock and lock.get("beside")) if job}
        for key, change in self.changes.items():
            if change.app == app and change.ended is None and key not in jobs:
                self._end(change)
        for key, job in jobs.items():
            if key not in self.changes:
                self._begin(app, job)
            self.changes[key].ended = None  # a repeated request can store a lock again

    def _begin(self, app, job):
        state = self._loop.now, self._stored.definitions(app), self._stored.rule(app)
        change = Change(app, job["do"], job["why"], job["release"], job["definition"] is not None, *state)
        self.changes[job["id"]] = change
        self._story.note(app, f"{change} has the lock")
        if job["id"] in self._early:
            self._advanced(self._early.pop(job["id"]))
        for observer in self.on_begin:
            observer(change)

    def _advanced(self, journal):
        if (change := self.changes.get(journal["id"])) is None:
            self._early[journal["id"]] = journal
            return
        step, seen, change.journal = change.step, len(change.journal.get("events", ())), journal
        for event in journal["events"][seen:]:
            self._story.note(change.app, f"  {event['text']!r}")
        if change.step != step:
            self._story.note(change.app, f"{change}: {change.step}")
            self._story.reached |= {f"step {change.step}", f"transition {step} > {change.step}"}
            for observer in list(self.on_step):
                observer(change)

    def _end(self, change):
        change.ended, end = self._loop.now, change.end or {}
        self._story.note(change.app, f"{change} ends with status {end.get('status')}: {words(end)}")
        self._story.reached.add(f"result {change.do}: {end.get('result')}")
        for observer in self.on_end:
            observer(change)


def words(answer):
    """Return what a user reads of an end or a refusal."""
    error = answer.get("error") or {}
    return " | ".join(filter(None, (error.get("what"), error.get("cause"), answer.get("text")))).replace("\n", " ")
