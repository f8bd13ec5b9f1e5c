"""Record the steps and events of a deployment, and its result."""

from __future__ import annotations

import logging
import time
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from services.console import audit
from services.console.logs.last import last_lines
from services.console.platform.context import Console
from services.console.platform.marathon import short_id
from services.console.records import autoscaled, documents, history, journals, running
from services.console.records.documents import Job, Journal, Json
from services.console.records.progress import Event
from services.console.releases import canary_instances, ends
from services.console.webhooks import messages, outbox

log = logging.getLogger(__name__)

NEW, SENDING, WATCHING, REVERTING, BACK, ENDED = "new", "sending", "watching", "reverting", "back", "ended"


class Recorder:
    """`journal` is the stored state, apart from `progress`. `over` is true when the application is unlocked."""

    def __init__(self, console: Console, job: Job, kept: journals.Kept) -> None:
        self._console, self.job = console, job
        self.journal, self._revision = kept
        self.over = False

    @classmethod
    async def begin(cls, console: Console, job: Job) -> Recorder:
        """Continue the journal of a deployment, or start it. Raise AwayError and ReplacedError."""
        kept = await journals.read(console.store, job)
        if kept is None:
            kept = await journals.begin(console.store, job, Journal(id=job.id, step=NEW))
        return cls(console, job, kept)

    def remember(self, progress: Json, **changes: Any) -> None:
        """Keep the progress in memory only. The next console waits a little longer."""
        self.journal = replace(self.journal, progress=progress, **changes)

    async def save(self, events: Iterable[Event] = (), **changes: Any) -> None:
        """Store a step together with its events. Raise ReplacedError."""
        at = round(time.time() - self.job.at, 1)
        kept = list(self.journal.events)
        kept += [
            {"n": len(kept) + n, "at": at, "text": event.text, "lines": list(event.lines)}
            | ({"pause": event.pause} if event.pause else {})
            for n, event in enumerate(events, 1)
        ]
        journal = replace(self.journal, events=kept, **changes)
        self.journal, self._revision = await journals.save(self._console.store, self.job, journal, self._revision)

    async def end(self, result: str, end: Json, events: Iterable[Event] = (), left: str = "") -> None:
        """Store the end, and unlock the application. `left`: the deployment that goes on in Marathon."""
        seconds = round(time.time() - self.job.at, 1)
        if task := (self.journal.failure or {}).get("instance"):
            end = ends.with_log(end, await last_lines(self._console, self.job.app, task), short_id(task))
        await self.save(events, step=ENDED, end={**end, "result": result, "seconds": seconds, "left": left})
        await self.unlock()

    async def unlock(self) -> None:
        """Record the result, and unlock the application. Clients see the end after this."""
        store, job, end = self._console.store, self.job, self.journal.end or {}
        if job.canary:  # however the deployment has ended, no canary outlasts its lock
            await canary_instances.retire(self._console, job)
        if job.makes_release:
            fields = {name: end[name] for name in ("result", "seconds", "left")}
            await history.change(store, job.app, job.release, **fields)
            await history.prune(store, job.app)
        elif end["left"]:
            await history.change(store, job.app, job.release, left=end["left"])
        elif job.kind.adjusts and end["result"] == documents.LIVE and not job.process:
            scaled = {"scaled": {"instances": job.instances, "by": job.by, "at": job.at}} if job.kind.scales else {}
            await history.change(store, job.app, job.release, adjusted=job.at + end["seconds"], **scaled)
        if end["result"] == documents.LIVE:
            await autoscaled.note_pause(store, job)
        await outbox.add(self._console, messages.of_deployment(self._console.settings, job, end), job.at)
        await running.finish(store, job)
        self.over = True
        seconds = end["seconds"]
        audit.record(job.by, job.do, end["result"], app=job.app, release=job.release, why=job.why, seconds=seconds)
        log.info("%s: %s of release %d: %s after %s s", job.app, job.do, job.release, end["result"], end["seconds"])
