"""Deployments: those in progress, the latest results, and one of them, live, with the lines of `utopia deploy`."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from aiohttp import web

from services.console.api import private_logs
from services.console.api.requests import CONSOLE, app_of
from services.console.explain import reports
from services.console.logs import audit_trail
from services.console.logs.audit_trail import ENDED, PAGE, Wanted
from services.console.pages import standing
from services.console.pages.application import APP, visible
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS
from services.console.records import history, running
from services.console.releases import stream

CHANGES_EVERY = 60.0  # s; they stay the same
ENDED_EVERY = 5.0


async def deployments(request: web.Request) -> web.Response:
    """Return the page with the deployments of all applications. `app` limits the results to TEAM or TEAM/NAME."""
    console, sections = request.app[CONSOLE], request.app[SECTIONS]
    wanted = Wanted(kind=ENDED, app=request.query.get("app", "").strip())
    active, ended = await asyncio.gather(
        sections.get("deployments", lambda: running.deployments(console.store)),
        sections.get(
            ("ended", wanted), lambda: audit_trail.read(console, wanted), every=ENDED_EVERY, keep=not wanted.app
        ),
    )
    return page(request, "deployments.html", refresh=5, deployments=active, ended=ended, most=PAGE, app=wanted.app)


async def deployment(request: web.Request) -> web.Response:
    """Return the page of a release's deployment."""
    console, sections, name = request.app[CONSOLE], request.app[SECTIONS], app_of(request)
    number, job_id = int(request.match_info["release"]), request.query.get("id", "")
    top, events, record, job, changes = await asyncio.gather(
        standing.read(request),
        sections.get(("events", name, number, job_id), lambda: stream.known(console, name, number, job_id=job_id)),
        sections.get(("release", name, number), lambda: history.read(console.store, name, number)),
        sections.get(("job", name), lambda: running.job_of(console.store, name)),
        sections.get(("changes", name, number), lambda: reports.changes_of(console, name, number), every=CHANGES_EVERY),
    )
    if events.data:
        visible_events = [private_logs.event(request, each) for each in events.data.list]
        events = replace(events, data=replace(events.data, list=visible_events))
    over = events.data is not None and events.data.over
    end = events.data.list[-1]["end"] if over else None
    verdict = private_logs.end(request, record.data.verdict) if record.data else None
    return page(
        request,
        "deployment.html",
        refresh=5 if over else 2,  # `scale` and `restart` continue the page of their release
        name=name,
        top=top,
        team=request.match_info["team"],
        number=number,
        events=events,
        record=record.data,
        no_verdict="" if verdict else record.problem,
        job=job.data,
        changes=visible(request, changes),
        end=verdict if end and verdict and verdict["error"] else end,
        watch=verdict or (end or {}).get("watch"),
    )


ROUTES = (
    web.get("/deployments", deployments),
    web.get(APP + r"/deployments/{release:\d{1,9}}", deployment),
)
