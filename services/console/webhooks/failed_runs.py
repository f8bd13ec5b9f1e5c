"""Find the runs of jobs that have failed. The scheduler starts them without the console, so the leader asks it."""

from __future__ import annotations

import time

from services.console.platform import recovery
from services.console.platform.context import Console
from services.console.records.documents import key
from services.console.runs import scheduler
from services.console.webhooks import hooks, messages, outbox

FOLDER = "reported-runs"


class FailedRuns:
    """`most_age`: seconds after which a failure is no longer reported."""

    def __init__(self, console: Console, most_age: float) -> None:
        self._console, self._most_age = console, most_age
        self._seen: dict[str, set[tuple[str, bool]]] = {}  # application -> its latest runs, and whether each is over

    async def report(self) -> None:
        """Add a message for each new failure. Raise AwayError."""
        console = self._console
        teams = set(await hooks.teams(console.store)) if console.settings.scheduler == scheduler.OURS else set()
        last: dict[str, set[tuple[str, bool]]] = {}
        for run in await scheduler.latest(console) if teams else ():
            if run.job and run.app.partition("/")[0] in teams:
                last.setdefault(run.app, set()).add((run.id, run.over))
        for app, ids in last.items():
            if self._seen.get(app) != ids:
                await self._report(app)
                self._seen[app] = ids
        self._seen = last

    async def _report(self, app: str) -> None:
        """Read the whole history: a later run may have followed the failed one."""
        console, store, path = self._console, self._console.store, f"{FOLDER}/{key(app)}"
        hook, mark = await hooks.read(store, app.partition("/")[0]), await recovery.restored(console)
        if hook is None:
            return
        since = max(hook.since, time.time() - self._most_age, mark.at if mark else 0.0)
        runs = (await scheduler.overview(console, app)).runs
        failed = [run for run in reversed(runs) if run.job and run.has_failed and (run.ended or 0.0) >= since]
        stored = await store.get(path)
        new = [run for run in failed if stored is None or run.id not in stored.document]
        for run in new:
            await outbox.add(console, messages.of_run(console.settings, run), run.due or run.started or since)
        if new:
            ids = [run.id for run in failed]
            await (store.replace(path, ids, stored.revision) if stored else store.create(path, ids))
