"""Take one change through its turns: read a snapshot, decide, apply the effects, and store the journal."""

from __future__ import annotations

import asyncio
import logging
import time
from dataclasses import replace
from functools import partial
from typing import Any, Self

from services.console.errors import AwayError
from services.console.platform.context import Console
from services.console.records import journals, steps
from services.console.records.documents import Job, Journal, load
from services.console.rollout import observe
from services.console.rollout.apply import Applier
from services.console.rollout.asking import in_order
from services.console.rollout.decide.rules import Rule, decide, of_step
from services.console.rollout.effects import Effect, Unlock
from services.console.rollout.questions import Lasting, Question
from services.console.rollout.snapshot import Decision, Marks, Request, Snapshot
from services.console.runs.scheduler import OURS

log = logging.getLogger(__name__)

MISSED = 3  # turns without an answer, before people see it


class Machine:
    """`over` is true when the job has returned its lock. All methods raise AwayError and ReplacedError."""

    def __init__(self, console: Console, job: Job, kept: journals.Kept) -> None:
        self._console, self.job = console, job
        self.journal, self._revision = kept
        self.over, self.restored = False, ""
        self._applier = Applier(console, job.app)
        self._marks: Marks = {}
        self._lasting: list[tuple[Request[Any], Any]] = []
        self._unconfirmed: Journal | None = None
        self._beside: Machine | None = None
        self._missed = 0

    @classmethod
    async def begin(cls, console: Console, job: Job) -> Self:
        """Continue the journal of a change, or start it."""
        kept = await journals.read(console.store, job)
        return cls(console, job, kept or await journals.begin(console.store, job, Journal(id=job.id, step=steps.NEW)))

    @property
    def work(self) -> list[asyncio.Future[Any]]:
        """Return the long effect that still runs, whose end makes a turn due."""
        return [work] if (work := self._applier.work) and not work.done() else []

    async def advance(self) -> None:
        """Do what is due now, also for a `scale` beside a canary."""
        while await self.turn():
            pass
        if self.job.beside and not self.over:
            job = load(Job, self.job.beside)
            if self._beside is None or self._beside.job.id != job.id:
                self._beside = await Machine.begin(self._console, job)
            await self._beside.advance()
        self._missed = 0

    async def wait(self, error: AwayError) -> None:
        """Report a service that has not answered in several turns."""
        self._missed += 1
        if self._missed == MISSED and self.journal.step != steps.ENDED:
            reason = "".join(f" ({line})" for line in error.lines)  # waiting does not cure a refused login
            text = f"{error.service} does not answer{reason}; the deployment continues when it does"
            await self.turn(lambda turn: turn.say(text), reads=False)

    async def close(self) -> None:
        """End what runs in the background."""
        await self._applier.end_work()

    async def turn(self, rule: Rule = of_step, *, reads: bool = True) -> bool:
        """Do one turn, and return whether the next one follows at once."""
        if self._unconfirmed:  # ZooKeeper may have it, so no other decision may be made from the journal before it
            await self._store(self._unconfirmed)
        decision, journal = await self._carry_out(await self._snapshot(reads=reads), rule)
        self._marks = decision.marks
        if decision.stores:
            await self._store(journal)
        else:
            self.journal = journal
        return decision.again

    async def _snapshot(self, *, reads: bool) -> Snapshot:
        console, job, journal = self._console, self.job, self.journal
        # A copy and the return of the lock also work while the scheduler is away.
        is_alone = not job.canary if journal.step == steps.ENDED else journal.step == steps.COPYING
        parts = await observe.parts(console, job, journal) if reads and (self.restored or not is_alone) else ()
        return Snapshot(
            job=job,
            journal=journal,
            now=time.time(),
            clock=time.monotonic(),
            parts=parts,
            is_original=console.settings.scheduler != OURS,
            restored=self.restored,
            marks=self._marks,
            answers=tuple(self._lasting),
        )

    async def _carry_out(self, snapshot: Snapshot, rule: Rule) -> tuple[Decision, Journal]:
        while True:
            decision = decide(snapshot, rule)
            answers = await in_order(decision.requests, partial(self._answer, snapshot))
            if decision.journal and not any(isinstance(answer, Exception) for _, answer in answers):
                return decision, decision.journal
            snapshot = replace(snapshot, answers=snapshot.answers + answers, now=time.time(), clock=time.monotonic())

    async def _answer(self, snapshot: Snapshot, request: Request[Any]) -> Any:
        if isinstance(request, Effect):
            answer = await self._applier.apply(snapshot, request)
            self.over |= isinstance(request, Unlock)
        elif isinstance(request, Question):
            answer = await observe.answer(self._console, snapshot, request)
            self._lasting += [(request, answer)] if isinstance(request, Lasting) else []
        return answer

    async def _store(self, journal: Journal) -> None:
        job, before, self._unconfirmed = self.job, steps.of(self.journal), journal
        self.journal, self._revision = await journals.save(self._console.store, job, journal, self._revision)
        self._unconfirmed = None
        if (step := steps.of(journal)) != before:
            log.info("%s: %s of release %d: %s", job.app, job.do, job.release, (journal.end or {}).get("result", step))
            self._marks, self._lasting = {}, []
            await self._applier.end_work()
