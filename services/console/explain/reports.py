"""Put together what people read about applications: documents for the API and for the pages."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from services.console.errors import AwayError, ConsoleError, Exit
from services.console.explain import (
    autoscaling,
    canary,
    certificates,
    changed_secrets,
    evidence,
    first_release,
    jobs,
    last_known,
    lost_data,
    lost_host,
    open_calls,
    refused_calls,
    serving,
    situation,
    status,
    trends,
    usage,
    why,
)
from services.console.explain.databases import documents as databases
from services.console.explain.routing import summary
from services.console.explain.symptoms import report as symptoms
from services.console.explain.trends import Past, Period
from services.console.explain.workers import in_explanation, in_state
from services.console.logs.attribution import Attribution
from services.console.phrases import short_duration
from services.console.platform import marathon_lists
from services.console.platform.certificates import verdicts
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import changes, history, recent, running, specs, workers
from services.console.records.addresses import address, tcp_address
from services.console.records.documents import FAILED, Release
from services.console.records.spec import Spec
from utopia_lib.model.definition import Application
from utopia_lib.model.definition.canaries import id_of

Json = dict[str, Any]
MOST = 50  # applications whose deployments in Marathon are explained


async def applications(console: Console, *, hurried: bool = False) -> list[Json]:
    """Return a row for each application. `hurried`: for a page, which cannot wait for a slow host. Raise AwayError."""
    rows: list[Json] = await console.shared.get(("rows", hurried), lambda: _rows(console, hurried=hurried))
    return rows


async def _rows(console: Console, *, hurried: bool) -> list[Json]:
    documents, deploying, unreached, failing = await asyncio.gather(
        marathon_lists.apps(console),
        running.apps(console.store),
        evidence.unreached(console),
        evidence.failing(console),
    )
    late = last_known.of_edges(console)
    # A canary may wait for days, and must not hide the problems of the old release.
    ids = {each["id"] for each in documents}
    tried = await asyncio.gather(*(running.read(console.store, name) for name in deploying if id_of(name) in ids))
    steady = {each.job.app: {"canary": each.canary} for each in tried if each and each.is_steady}
    deploying = [name for name in deploying if name not in steady]
    changing = {str(each["id"]).strip("/"): each["deployments"] for each in documents if each.get("deployments")}
    others = [name for name in changing if name not in deploying][:MOST]
    latest = await asyncio.gather(*(recent.read(console, name) for name in others))
    stuck = {
        name: releases[0].result
        for name, releases in zip(others, latest, strict=True)
        if _failed(releases, [str(each["id"]) for each in changing[name]])
    }
    failed = [name for name, result in stuck.items() if result == FAILED]
    rows = status.rows(documents, deploying, time.time(), failed, stuck=stuck, unreached=unreached, failing=failing)
    rows = await lost_host.in_rows(console, rows, documents)
    if steady:
        rows = [canary.in_state(row | steady.get(f"{row['team']}/{row['name']}", {})) for row in rows]
    if late:
        rows = [last_known.in_row(row, late.get(f"{row['team']}/{row['name']}", ())) for row in rows]
    rows = sorted([*rows, *await first_release.rows(console, rows)], key=lambda row: f"{row['team']}/{row['name']}")
    return await jobs.in_rows(console, await databases.in_rows(console, rows, documents, hurried=hurried), documents)


def _failed(releases: Sequence[Release], deployments: Collection[str]) -> bool:
    """Return whether Marathon still tries a change that has failed and was not rolled back."""
    return bool(releases) and releases[0].left in deployments


async def application(console: Console, name: str) -> Json:
    """Return TEAM/NAME with its instances and what it uses. Raise ConsoleError."""
    asking = console.shared.remember(last_known.key(name), lambda: state(console, name))
    known, metrics = await asyncio.gather(asking, use(console, name))
    return {**known, "metrics": metrics}


async def use(console: Console, name: str) -> dict[str, str] | None:
    """Return requests, CPU and memory of TEAM/NAME, or None if nothing is known. Raise ConsoleError."""
    return await usage.measure(console, *await _with_settings(console, name))


async def past(console: Console, name: str, period: Period) -> Past:
    """Return the metrics and the releases of TEAM/NAME in a period. Raise ConsoleError."""
    return await trends.of_app(console, *await _with_settings(console, name), period)


async def _with_settings(console: Console, name: str) -> tuple[App, Application]:
    app, releases = await asyncio.gather(situation.existing(console, name), recent.read(console, name))
    return app, (await specs.live(console, app, situation.live_release(app, releases))).application


async def state(console: Console, name: str) -> Json:
    """Return TEAM/NAME with its processes and instances. Raise ConsoleError."""
    found, failed, scalings, health = await asyncio.gather(
        _with_workers(console, name, _state),
        jobs.failed(console, name),
        autoscaling.read(console, name),
        databases.around(console, name),
    )
    document = canary.in_state(databases.in_state(in_state(*found), health))
    return autoscaling.in_state(jobs.in_state(document, failed), scalings)


async def _with_workers(
    console: Console, name: str, read: Callable[[Console, str], Awaitable[Json]]
) -> tuple[Json, dict[str, Json]]:
    """Return a document about TEAM/NAME, and the same about each of its workers."""
    main, names = await asyncio.gather(read(console, name), workers.shown(console, name))
    found = await asyncio.gather(*(read(console, f"{name}.{each}") for each in names))
    return main, dict(zip(names, found, strict=True))


async def _state(console: Console, name: str) -> Json:
    found, releases, active, failing = await asyncio.gather(
        situation.observed(console, name),
        recent.read(console, name),
        running.read(console.store, name),
        evidence.failing(console),
    )
    late = last_known.of_edges(console).get(name, [])
    attribution = Attribution(console, name)
    numbers = {each.version: await attribution.release(each.version) for each in found.instances}
    live = situation.live_release(found, releases)
    settings = (await specs.live(console, found, live)).application
    now, start = time.time(), settings.health.start if settings.health else 0
    is_busy = active is not None and not active.is_steady
    row = status.one(
        found, is_busy, now, failed=_failed(releases, found.deployments), failing=failing.get(name), start=start
    )
    answering = await serving.releases(attribution, found)
    failure = "" if row["deploying"] else serving.failure(found, live, answering)
    loss = await lost_data.find(console, found)
    return {
        **last_known.in_row(row, [*late, *(() if loss else lost_data.missed(console, found))]),
        "problem": loss.short if loss else row["problem"] or failure,
        "failure": failure,
        "serving": answering,
        **({"canary": active.canary} if active and active.canary else {}),
        "release_age": short_duration(max(0.0, now - live.at)) if live else "",  # a restart resets `age`
        "address": tcp_address(settings),
        "routing": summary(settings),
        "url": address(console.settings, name, live.routes) if live else "",
        "version": found.version,
        "image": settings.image,
        "memory": settings.memory,
        "cpu": settings.cpu,
        "cpu_capped": settings.cpu_capped,
        "instances_list": status.instances(found, numbers, now, failing=name in failing, start=start),
        "definition": found.definition,
        "process": workers.process_of(found),
    }


async def explanation(
    console: Console, name: str, *, for_team: bool = False, is_member: bool = False, brief: bool = False
) -> Json:
    """Return what is wrong with TEAM/NAME, and what to do next. Raise ConsoleError.

    With `private_teams`, only an answer `for_team` quotes the application.
    Only one who `is_member` of its team ever sees the statements in the team's databases.
    `brief`: only the first problem is wanted, so the logs are searched only for a process without one.
    """
    of_process = partial(_explanation, quotes=for_team or not console.settings.private_teams, brief=brief)
    found, failed, scalings, health = await asyncio.gather(
        _with_workers(console, name, of_process),
        jobs.failed(console, name),
        autoscaling.read(console, name),
        databases.around(console, name),
    )
    active = await running.read(console.store, name)
    document = in_explanation(*found, has_canary=bool(active and active.canary))
    document = jobs.in_explanation(canary.in_explanation(document, active), failed)
    document = autoscaling.in_explanation(document, scalings)
    document = await refused_calls.in_explanation(console, name, document, for_team=for_team)
    document = databases.in_explanation(console, document, health, name.partition("/")[0] if is_member else "")
    document["risks"] = [*await changed_secrets.risks(console, name), *document["risks"]]
    if document["problems"]:
        document["notes"] = [*document["notes"], *await changed_secrets.notes(console, name)]
    return certificates.in_explanation(document, await verdicts(console.router, name), time.time())


async def _explanation(console: Console, name: str, *, quotes: bool, brief: bool) -> Json:
    began = time.monotonic()
    found = replace(await situation.gather(console, name), quotes=quotes)
    document, bypass = why.explain(found), await open_calls.risks(console, found.settings)
    if not (brief and document["problems"]):
        spent = time.monotonic() - began
        document = await symptoms.in_explanation(console, found, document, quotes=quotes, spent=spent)
    return document | {"risks": [*document["risks"], *(each.document() for each in bypass)]}


async def current_release(console: Console, name: str, releases: list[Release]) -> int | None:
    """Return the release that Marathon has now, if that is known. The history is readable without Marathon."""
    try:
        app = await marathon_lists.app(console, f"/{name}")
    except AwayError:
        return None
    live = situation.live_release(app, releases) if app else None
    return live.release if live else None


async def serving_releases(console: Console, name: str) -> list[int]:
    """Return the releases that have a healthy instance, as far as that is known."""
    try:
        app = await marathon_lists.app(console, f"/{name}")
    except AwayError:
        return []
    return await serving.releases(Attribution(console, name), await evidence.seen(console, app)) if app else []


async def differences(console: Console, name: str, before: int, after: int) -> list[Json]:
    """Return the changes between two releases. Raise ConsoleError."""
    older, newer = await asyncio.gather(*(_spec(console, name, number) for number in (before, after)))
    return [change.document() for change in changes.differences(older, newer)]


async def _spec(console: Console, name: str, number: int) -> Spec:
    """Return the value of a release. Raise ConsoleError."""
    release = await history.read(console.store, name, number)
    found = await specs.of_release(console, name, release) if release else None
    if found is None:
        what = f"{name} has no release {number}" if release is None else f"release {number} is too old to compare"
        raise ConsoleError(what, status=Exit.INVALID, http=404, next_steps=("utopia releases",))
    return found
