"""Decide whether a client can connect to a database and commit now. No restart and no link depends on this."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Iterable
from dataclasses import dataclass

from services.console.explain import last_known, lost_data, lost_host
from services.console.explain.databases import asking
from services.console.explain.databases.report import Report
from services.console.explain.problem import Problem
from services.console.phrases import duration, short_duration
from services.console.platform import drains, marathon_lists
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import specs
from services.console.records.documents import Json
from services.console.records.progress import serves
from utopia_lib.model.databases import server
from utopia_lib.model.definition.labels import DATABASE

HEALTHY, UNHEALTHY, UNKNOWN, STOPPED = "healthy", "unhealthy", "unknown", "stopped"
LOST, DOWN, BLOCKED = "lost", "down", "blocked"  # the causes that no probe reports as its `cause`
OLDEST = 30.0  # s of a report that describes the present
_LEAST_FREE = 32 << 20  # as in the image
_KILL_SECONDS, _BRIEF = 300, 0.7
_AT_ONCE = 40  # databases in one request
_Reports = Awaitable[dict[str, Report]]
_CAUSES = {
    "disk-full": "its disk is full",
    "disk-fails": "it cannot write to its disk",
    "connections": "its connections are used up",
    "read-only": "it is read-only",
    "password": "it rejects the applications' password",
    "recovery": "it is starting or recovering",
    "hangs": "its server does not answer",
    "memory-full": "its memory is full",
    "refused": "it refuses clients",
}


@dataclass(frozen=True, slots=True)
class Health:
    """`cause`: a word for programs, if it is unhealthy. `text`: the same for people, or why the state is unknown."""

    app: App
    server: server.Server
    host: str
    report: Report
    state: str
    cause: str = ""
    text: str = ""
    loss: Problem | None = None  # of its folder or its host, with the way back

    @property
    def kill(self) -> str:
        """Return that a process was recently killed for lack of memory, or an empty text."""
        ago = self.report.killed_ago
        return f"it ran out of memory {short_duration(ago)} ago" if ago is not None and ago < _KILL_SECONDS else ""

    @property
    def late(self) -> list[Json]:
        """Return its last known state, if its host gives no report now."""
        before = self.report.before
        if self.state != UNKNOWN or before is None or before.outdated:
            return []
        text = _verdict(self.app, before)[2] or "it accepted writes"
        return [last_known.source(self.host, before.age, f"the database {self.server.id}: {text}")]


async def of(
    console: Console, apps: Iterable[App | None], *, brief: bool = False, hurried: bool = False
) -> dict[str, Health]:
    """Return the health of those applications that are databases, by TEAM/NAME.

    `brief`: for a list of all. `hurried`: for a page with that list.
    """
    labelled = (app for app in apps if app and DATABASE in app.labels)
    found = [(app, own) for app in labelled if (own := server.of(specs.unrecorded(app).application))]
    if not found:
        return {}
    reports = asyncio.ensure_future(_reports(console, [app for app, _ in found], hurried=hurried))  # noqa: RUF006 - each one awaits it
    judged = await asyncio.gather(*(_of_one(console, *each, reports, brief=brief, hurried=hurried) for each in found))
    return {each.app.id.strip("/"): each for each in judged}


async def _of_one(
    console: Console, app: App, own: server.Server, reports: _Reports, *, brief: bool, hurried: bool
) -> Health:
    """Query all sources at once: on a dead host, each takes its whole time."""
    known, lost, loss = await asyncio.gather(
        reports,
        _lost_within(console, app, asking.BRIEF) if hurried else _lost_on(console, app, reports, brief=brief),
        lost_host.problem(console, app) if app.wanted and not brief else asyncio.sleep(0),
    )
    report = known.get(app.id[1:], Report())
    if lost:
        loss = lost_data.explained(app, lost, has_backups=console.settings.has_backups)[0]
        return Health(app, own, lost.host, report, UNHEALTHY, LOST, lost.short, loss)
    host = next((each.host for each in app.instances), drains.pinned_to(app.definition))
    if loss:
        return Health(app, own, host, report, UNHEALTHY, DOWN, lost_host.short(host), loss)
    return Health(app, own, host, report, *_verdict(app, report))


async def named(
    console: Console, names: Iterable[str], *, brief: bool = False, hurried: bool = False
) -> dict[str, Health]:
    """Return `of` these TEAM/NAME. Raise AwayError."""
    apps = await asyncio.gather(*(marathon_lists.app(console, f"/{name}") for name in names))
    return await of(console, apps, brief=brief, hurried=hurried)


async def _lost_on(console: Console, app: App, reports: _Reports, *, brief: bool) -> lost_data.Loss | None:
    """Keep a dead host from delaying a list. Without a report, its database is not called healthy anyway."""
    report = (await reports).get(app.id[1:]) if brief else None
    return await _lost_within(console, app, _BRIEF if brief and (report is None or report.unknown) else None)


async def _lost_within(console: Console, app: App, seconds: float | None) -> lost_data.Loss | None:
    try:
        async with asyncio.timeout(seconds):
            return await lost_data.find(console, app)
    except TimeoutError:
        return None


def _verdict(app: App, report: Report) -> tuple[str, str, str]:
    if not app.wanted:
        return STOPPED, "", ""
    unknown, cause = report.unknown, report.cause
    if report.free is not None and report.free < _LEAST_FREE:
        cause = "disk-full"
    if cause:
        cause = cause if cause in _CAUSES else "refused"  # a later image may know more causes
        return UNHEALTHY, cause, _CAUSES[cause]
    if report.blocker:
        return UNHEALTHY, BLOCKED, "a session blocks others with its locks"
    if not any(serves(app, each) for each in app.instances):
        return UNHEALTHY, DOWN, "it has no healthy instance"
    return (UNKNOWN if unknown else HEALTHY), "", unknown


async def _reports(console: Console, apps: Iterable[App], *, hurried: bool) -> dict[str, Report]:
    hosts = defaultdict(list)
    for app in sorted(apps, key=lambda each: each.id):
        if instance := next((each for each in app.instances if each.running), None):
            hosts[instance.host].append(f"{app.id.strip('/')}:{instance.id}")
    parts = [(host, own[at : at + _AT_ONCE]) for host, own in hosts.items() for at in range(0, len(own), _AT_ONCE)]
    answers = await asyncio.gather(*(asking.reports(console, host, tuple(own), hurried=hurried) for host, own in parts))
    return {name.partition(":")[0]: _fresh(report) for answer in answers for name, report in answer.items()}


def _fresh(report: Report) -> Report:
    if report.age <= OLDEST:
        return report
    return Report(unknown=f"its last report is {duration(report.age)} old", free=report.free, before=report.before)
