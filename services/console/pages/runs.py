"""Start a job or a command, read its output, and stop it."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Mapping

from aiohttp import web

from services.console.api import private_logs, runs
from services.console.api.requests import CONSOLE, app_of, form_fields, permit
from services.console.errors import ConsoleError
from services.console.pages import session, standing
from services.console.pages.application import APP
from services.console.pages.rendering import page
from services.console.pages.sections import SECTIONS
from services.console.runs import ending, manual, output, scheduler

_RUN = f"{APP}/runs/{{run:{scheduler.ID.pattern}}}"
_OUTPUT_SECONDS = 7.0  # the log index is asked only after two requests to a silent host


async def _opened(request: web.Request) -> web.Response:
    """Show the form. It has the id of the run, so a form that is sent twice starts one run."""
    scheduler.require(request.app[CONSOLE])
    return await _form(request, {"id": f"manual-{secrets.token_hex(4)}", "job": request.query.get("job", "")})


async def _sent(request: web.Request) -> web.Response:
    """Start the run, and lead to its output."""
    name, given = app_of(request), await form_fields(request)
    text = given.get("command", "").replace("\r\n", "\n").strip()
    wanted = manual.Wanted(id=given.get("id", ""), job=given.get("job", ""), command=(text,) if text else ())
    try:
        run, warnings = await runs.begin(request, name, wanted)
    except ConsoleError as error:
        return await _form(request, given, error)
    raise web.HTTPSeeOther(session.with_notes(request, f"/apps/{name}/runs/{run.id}", warnings))


async def _form(request: web.Request, given: Mapping[str, str], error: ConsoleError | None = None) -> web.Response:
    permit(request, runs.ACTION, request.match_info["team"])
    return await standing.form(request, "run_form.html", error, given=given, minutes=manual.TIMEOUT // 60)


async def _shown(request: web.Request) -> web.Response:
    """Show the state of a run, and the end of its output."""
    console, sections = request.app[CONSOLE], request.app[SECTIONS]
    name, run_id = app_of(request), request.match_info["run"]
    scheduler.require(console)
    top, found = await asyncio.gather(
        standing.read(request), sections.get(("run", name, run_id), lambda: output.existing(console, name, run_id))
    )
    run, printed = found.data, None
    if run and private_logs.readable(request):
        # With `over` in the key, a result is never shown with output that was read before it.
        key = ("output", name, run_id, run.over)
        printed = await sections.get(key, lambda: ending.read(console, run), seconds=_OUTPUT_SECONDS, keep=False)
    refresh = 30 if run and run.over and not (printed and printed.problem) else 2
    return page(request, "run.html", refresh=refresh, name=name, top=top, id=run_id, found=found, printed=printed)


async def _stop(request: web.Request) -> web.Response:
    run = await runs.halt(request)
    raise web.HTTPSeeOther(f"/apps/{app_of(request)}/runs/{run.id}")


ROUTES = (
    web.get(f"{APP}/jobs/run", _opened),
    web.post(f"{APP}/jobs/run", _sent),
    web.get(_RUN, _shown),
    web.post(f"{_RUN}/stop", _stop),
)
