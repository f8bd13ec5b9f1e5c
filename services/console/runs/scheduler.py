"""Start, read and stop runs at the scheduler. docs/reference/scheduler.md has its API."""

from __future__ import annotations

import re
from typing import Any, NamedTuple

from services.console.errors import AwayError, ConsoleError, Exit
from services.console.platform.context import Console
from services.console.platform.marathon import RejectedError
from services.console.platform.service import Answer
from services.console.records.documents import Json
from services.console.runs.run import Run, parse

OURS = "utopia-scheduler"
NEEDS_OURS = "the original Marathon restarts every command that exits, so it cannot run one once"
SWITCH = "ask an operator for the provider utopia-scheduler"
ID = re.compile(r"[a-z0-9-]{1,64}")
_REFUSALS = (400, 403, 404, 405, 409, 413, 422, 429)


class Overview(NamedTuple):
    """The runs of an application, the newest first, and its schedules."""

    runs: list[Run]
    jobs: list[Json]


def require(console: Console) -> None:
    """Raise ConsoleError if the platform runs the original Marathon."""
    if console.settings.scheduler != OURS:
        what = f"{console.settings.environment} cannot run jobs"
        raise ConsoleError(what, status=Exit.INVALID, http=501, cause=NEEDS_OURS, next_steps=(SWITCH,))


async def start(console: Console, app: str, run_id: str, wanted: Json) -> Run:
    """Start a run of TEAM/NAME, or return the one with this id. Raise RejectedError and AwayError."""
    answer = await console.marathon.request("PUT", _path(app, run_id), wanted)
    if answer.status in _REFUSALS:
        raise RejectedError(answer)
    return parse(_good(console, answer))


async def read(console: Console, app: str, run_id: str) -> Run | None:
    """Return a run, or None if the scheduler does not know it. Raise AwayError."""
    answer = await console.marathon.request("GET", _path(app, run_id))
    return None if answer.status == 404 else parse(_good(console, answer))


async def stop(console: Console, app: str, run_id: str) -> Run | None:
    """Begin to stop a run, and return it. Return None if the scheduler does not know it. Raise AwayError."""
    answer = await console.marathon.request("DELETE", _path(app, run_id))
    return None if answer.status == 404 else parse(_good(console, answer))


async def stop_all(console: Console, app: str) -> None:
    """Begin to stop each active run of TEAM/NAME. Raise AwayError."""
    for run in (await overview(console, app)).runs:
        if not run.over:
            await stop(console, app, run.id)


async def overview(console: Console, app: str) -> Overview:
    """Return the runs and schedules of TEAM/NAME. Raise AwayError."""
    found = await _listed(console, f"/v2/runs/{app}")
    return Overview([parse(each) for each in found["runs"]], list(found.get("jobs", ())))


async def latest(console: Console) -> list[Run]:
    """Return the runs of all applications that have not ended, and the last one of each job. Raise AwayError."""
    return [parse(each) for each in await latest_documents(console)]


async def latest_documents(console: Console) -> list[Json]:
    """Return the same runs as `latest`, as the scheduler writes them. Raise AwayError."""
    return list((await _listed(console, "/v2/runs"))["runs"])


async def _listed(console: Console, path: str) -> Any:
    answer = await console.marathon.request("GET", path)
    return {"runs": []} if answer.status == 404 else _good(console, answer)  # an older scheduler has no runs


def _path(app: str, run_id: str) -> str:
    """Return the path of a run. Raise ValueError for an id that could lead elsewhere."""
    if not ID.fullmatch(run_id):
        raise ValueError(f"not the id of a run: {run_id}")
    return f"/v2/runs/{app}/{run_id}"


def _good(console: Console, answer: Answer) -> Any:
    if answer.status in (200, 201, 202):
        return answer.document
    document = answer.document if isinstance(answer.document, dict) else {}
    raise AwayError(console.marathon.name, str(document.get("message") or f"HTTP {answer.status}"))
