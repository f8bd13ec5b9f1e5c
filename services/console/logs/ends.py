"""Notice when instances stop, for those who follow their logs."""

from __future__ import annotations

from typing import Any

from services.console.errors import AwayError
from services.console.logs.lines import Wanted
from services.console.platform import marathon_lists
from services.console.platform.context import Console
from services.console.platform.marathon import App, short_id

LATE = 3.0  # seconds until the last lines of an instance have arrived


class Ends:
    """Compares the instances of an application with those of the last call."""

    def __init__(self, console: Console, wanted: Wanted) -> None:
        self._console, self._wanted = console, wanted
        self._present: set[str] = set()
        self._ended: list[tuple[float, str, str]] = []  # time, task and how it ended; not yet reported

    async def new(self, now: float) -> list[dict[str, Any]]:
        """Return an event for each instance that stopped `LATE` seconds ago. Without Marathon, there are none."""
        try:
            app = await marathon_lists.app(self._console, self._wanted.app_id)
        except AwayError:
            return []
        present = {instance.id for instance in app.instances} | set(app.leaving) if app else set()
        self._ended += [(now, task, _how(app, task)) for task in sorted(self._present - present)]
        self._present = present
        due = [each for each in self._ended if each[0] <= now - LATE]
        self._ended = self._ended[len(due) :]
        return [
            {"at": at, "instance": short_id(task), "event": how}
            for at, task, how in due
            if short_id(task).startswith(self._wanted.instance[:4])
        ]


def _how(app: App | None, task: str) -> str:
    failure = app.failure if app else None
    if failure is None or failure.task != task:
        return "stopped"
    end = failure.end
    if end.status is not None:
        return f"exited with status {end.status}"
    return f"terminated with signal {end.signal}" if end.signal else failure.message.partition("\n")[0] or "ended"
