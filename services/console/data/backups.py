"""List, take and read the backups of one application, at the backup service.

The service trusts each console. So the caller checks that a person may see the application.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import asynccontextmanager

import orjson

from services.console.data import agents, transfer
from services.console.data.agents import AgentError
from services.console.errors import ConsoleError, Exit, unchanged
from services.console.platform import backup_service
from services.console.records.documents import Json
from services.console.settings import Settings
from utopia_lib.http import asynchronous as http
from utopia_lib.service.peers import Endpoints

SERVICE = "the backup service"
_FETCH_SECONDS = 15.0  # for which the service may fetch the newest WAL before it answers


class _RefusedError(ValueError):
    """The service has answered with an error. The text is its reason."""

    def __init__(self, status: int, document: Json) -> None:
        super().__init__(document.get("error") or f"status {status}")
        self.status, self.document = status, document


def service(settings: Settings) -> Endpoints:
    """Return where the backup service is. Raise ConsoleError if the environment has none."""
    if settings.backup is None or not settings.backup.urls:
        raise unchanged(
            f"{settings.environment} has no destination for backups",
            409,
            "ask an operator to set `settings.utopia-backup.destination`, and to run `bootstrap cluster`",
        )
    return settings.backup


async def listed(settings: Settings, app: str) -> list[Json]:
    """Return the backups of TEAM/NAME, the newest first. One with a `problem` has no data. Raise ConsoleError."""
    try:
        async with _request(settings, "GET", app, "backups", seconds=agents.patience()) as response:
            return list(orjson.loads(await response.read())["backups"])
    except (OSError, ValueError) as error:
        raise _unlisted(app, error) from error


def is_base(entry: Json) -> bool:
    """Return whether the archive took this backup by itself, as it does after each import, upgrade and restore."""
    return entry.get("by") == "the archive"  # as in services/backup/archive/expiry.py


async def archive(settings: Settings, app: str, when: str = "") -> Json | None:
    """Return the state of a database's archive, or None if the service is too old. Raise ConsoleError.

    With `when` (Unix seconds, or `newest`), return the `backup` for that time, or else the `periods`.
    """
    path, seconds = (f"archive/{when}", _FETCH_SECONDS) if when else ("archive", 0.0)
    try:
        async with _request(settings, "GET", app, path, seconds=agents.patience() + seconds) as response:
            return dict(orjson.loads(await response.read()))
    except (OSError, ValueError) as error:
        if isinstance(error, _RefusedError) and error.status == 404:
            return error.document if when else None
        raise _unlisted(app, error) from error


async def take(settings: Settings, app: str, by: str) -> AsyncGenerator[Json, None]:
    """Yield {"progress": text}, and at the end {"backup": entry}. Raise ConsoleError.

    The backup goes on if the caller stops listening.
    """
    try:
        async with _request(settings, "POST", app, "backups", body={"by": by}) as response:
            async for line in response.content:
                document = orjson.loads(line)
                if "error" in document:
                    raise _failed(app, document["error"], document.get("output") or [])
                if "result" in document:
                    yield {"backup": document["result"]}
                    return
                if "progress" in document:
                    yield {"progress": document["progress"]}
    except _RefusedError as error:
        raise _failed(app, str(error), []) from error
    except (OSError, ValueError) as error:
        raise _unconfirmed(app, f"{SERVICE}: {error}") from error
    raise _unconfirmed(app, f"{SERVICE}: its answer broke off")


@asynccontextmanager
async def files(settings: Settings, app: str, name: str) -> AsyncIterator[http.Response]:
    """Yield the answer with the stream of a backup. Raise AgentError, also if the stream breaks."""
    try:
        async with _request(settings, "GET", app, f"backups/{name}/files") as response:
            yield response
    except (OSError, ValueError) as error:
        raise AgentError(f"{SERVICE}: {error}") from error
    except ConsoleError as error:
        raise AgentError(f"{settings.environment} no longer has a destination for backups") from error


@asynccontextmanager
async def _request(
    settings: Settings, method: str, app: str, path: str, *, body: Json | None = None, seconds: float | None = None
) -> AsyncIterator[http.Response]:
    base, tls = await backup_service.find(settings, service(settings), patient=method != "GET")
    url = f"{base}/v1/apps/{app}/{path}"
    async with transfer.client(tls, seconds) as client, client.stream(method, url, json=body) as response:
        if response.status != 200:
            document = await response.json() if response.content_type == "application/json" else {}
            raise _RefusedError(response.status, document)
        yield response


def _unlisted(app: str, error: Exception) -> ConsoleError:
    step = "try again in a minute, or ask an operator to run `bootstrap status`"
    return unchanged(f"cannot list the backups of {app}", 503, step, cause=f"{SERVICE}: {error}")


def _unconfirmed(app: str, cause: str) -> ConsoleError:
    steps = (f"utopia data backups -a {app}    shows whether it exists",)
    what = f"the backup of {app} is not confirmed"
    return ConsoleError(what, status=Exit.UNREACHABLE, http=503, cause=cause, next_steps=steps)


def _failed(app: str, cause: str, output: list[str]) -> ConsoleError:
    return ConsoleError(
        f"the backup of {app} failed; earlier backups are unchanged",
        status=Exit.PROBLEM,
        http=409,
        lines=output,
        cause=cause,
        next_steps=(f"utopia data backups -a {app}    shows the earlier ones",),
    )
