"""Report why the instances of a deployment do not start."""

from __future__ import annotations

from services.console.errors import AwayError
from services.console.explain import failing_hosts
from services.console.platform import drains, marathon_lists, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records.progress import Event, Progress

SECONDS = 5.0  # without progress, before the first check and between checks


async def reason(console: Console, app: App, before: Progress, now: Progress) -> list[Event]:
    """Return why no host can run the next instance, if that is new. `before`: the progress at the last check."""
    if now.waited // SECONDS <= before.waited // SECONDS:
        return []
    queue = await marathon_lists.queue(console, app.id)
    if queue is None:
        return []
    try:
        agents = await mesos.usable(console, app.definition)
    except AwayError:
        agents = None
    known = await drains.known(console)
    problem = failing_hosts.why_waiting(app, queue, agents, known, await drains.failing(console))
    if problem is None or problem.text in now.reported:
        return []
    now.reported.append(problem.text)
    return [Event(problem.text.rstrip("."), tuple(problem.lines))]
