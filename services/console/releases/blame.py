"""Find out whether the last end of an instance is a crash of a release."""

from __future__ import annotations

from services.console.logs.attribution import Attribution
from services.console.platform import mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import failures
from services.console.records.progress import Failed


async def crash_of(console: Console, release: int, app: App, known_exit: str) -> Failed | None:
    """Return the crash of a release in one process, unless it is that of the task `known_exit`."""
    last = app.failure
    if last is None or last.task == known_exit or not failures.is_crash(last):
        return None
    if await Attribution(console, app.id.strip("/")).release(last.version) != release:
        return None
    if last.state == "TASK_KILLED" and await mesos.silent(console, [last.host]):  # checks fail on a dead host, too
        return None
    cause = failures.explain(last)
    return Failed(cause.text, cause.cause, cause.advice, last.task)
