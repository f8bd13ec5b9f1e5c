"""Decide whether a client can connect to a database and commit now. No restart and no link depends on this."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Iterable
from dataclasses import dataclass, replace

from services.console.explain import last_known, lost_data, lost_host
from services.console.explain.databases import asking, pairs
from services.console.explain.databases.report import Report
from services.console.explain.problem import Problem
from services.console.phrases import duration, short_duration
from services.console.platform import drains, marathon_lists
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import specs
from services.console.records.documents import Json
from services.console.records.progress import serves
from utopia_lib.model.databases import pair, server
from utopia_lib.model.definition.labels import DATABASE, STANDBY

HEALTHY, UNHEALTHY, UNKNOWN, STOPPED = "healthy", "unhealthy", "unknown", "stopped"
LOST, DOWN, BLOCKED = "lost", "down", "blocked"  # the causes that no probe reports as its `cause`
NO_PRIMARY = "no-primary"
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
    pair: pairs.Pair | None = None  # then `app`, `host` and `report` are those of the primary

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
    labelled = {app.id: app for app in apps if app and DATABASE in app.labels}
    others = {pair.partner(app.id) for app in labelled.values() if STANDBY in app.labels} - labelled.keys()
    partners = [x for x in await asyncio.gather(*(marathon_lists.app(console, each) for each in others)) if x]
    found = [(x, own) for x in (*labelled.values(), *partners) if (own := server.of(specs.unrecorded(x).application))]
    if not found:
        return {}
    reports = asyncio.ensure_future(_reports(console, [app for app, _ in found], hurried=hurried))  # noqa: RUF006 - each one awaits it
    judged = await asyncio.gather(*(_of_one(console, *each, reports, brief=brief, hurried=hurried) for each in found))
    members = {each.app.id: each for each in judged if each.server.standby and each.app.wanted}
    return {
        each.app.id.strip("/"): _of_pair(each, members.get(pair.partner(each.app.id)))
        if each.app.id in members
        else each
        for each in judged
        if each.app.id in labelled
    }


async def serving(console: Console, name: str) -> str:
    """Return the application that takes the writes to TEAM/NAME: itself, or its twin. Raise AwayError."""
    app = await marathon_lists.app(console, f"/{name}")
    found = (await of(console, [app], brief=True)).get(name) if app and STANDBY in app.labels else None
    return found.app.id[1:] if found else name


def _of_pair(own: Health, other: Health | None) -> Health:
    """Return the health of the primary, whichever member that is."""
    both = [own, *filter(None, [other])]
    primaries = [each for each in both if each.report.role == pairs.PRIMARY and not each.loss]
    if primaries:  # for a moment, a former one may not know of its successor
        both.sort(key=lambda each: -(each.report.timeline or 0) - 1 if each in primaries else 0)
    members = [*map(_as_member, both), pairs.Member(pair.partner(own.server.id))]
    found = pairs.Pair(members[0], members[1], both[0].report.lag)
    if primaries:
        return replace(both[0], server=own.server, pair=found)
    unknown = next((each for each in both if each.state == UNKNOWN), None)
    state = (UNKNOWN, "", unknown.text) if unknown else (UNHEALTHY, NO_PRIMARY, "it has no primary")
    return Health(own.app, own.server, own.host, own.report, *state, pair=found)


def _as_member(found: Health) -> pairs.Member:
    trouble = found.text if found.loss or found.state == UNKNOWN else f"the copy on {found.host} starts or reconnects"
    if not (found.loss or any(each.running for each in found.app.instances)):
        trouble = f"the member on {found.host} does not run"
    return pairs.Member(found.server.id, found.host, "" if found.loss else found.report.role, trouble, bool(found.loss))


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
