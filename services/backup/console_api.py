"""Answer the consoles, which log in with the certificates of their nodes. They have checked the person's rights.

    GET  /v1/apps/TEAM/NAME/backups               {"backups": [the newest first]}
    POST /v1/apps/TEAM/NAME/backups {"by"}        lines of {"progress"} or {}, then {"result"} or {"error", "output"}
    GET  /v1/apps/TEAM/NAME/backups/BACKUP/files  the stream. After a failure, the connection breaks
    GET  /v1/apps/TEAM/NAME/archive[/WHEN]        see the README
    POST /v1/removals {"removals"}                {}, once the destination has these records

Long work has its own threads, so that no team can use up those of the others, or of the status.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import threading
import time
from collections.abc import Callable, Collection
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from aiohttp import web

from services.backup import removals
from services.backup.archive import restoring, summaries
from services.backup.archive.archiver import Archiver
from services.backup.data import history
from services.backup.data.agents import Json
from services.backup.data.preparing import OF_A_TEAM
from services.backup.settings import Settings
from utopia_lib.backups.errors import BackupError, NoSuchBackupError
from utopia_lib.model.names import is_label
from utopia_lib.service import settings as documents
from utopia_lib.service.accounts.removals import Removal

log = logging.getLogger(__name__)

BEAT_SECONDS = 10.0
LISTS_AT_ONCE = 4
_BACKUPS = "/v1/apps/{team}/{name}/backups"
_ARCHIVE = "/v1/apps/{team}/{name}/archive"


@dataclass(frozen=True, slots=True)
class _Wanted:
    by: str


@dataclass(frozen=True, slots=True)
class _Removed:
    removals: tuple[Removal, ...]


def add(application: web.Application, settings: Settings, archiver: Callable[[], Archiver]) -> None:
    """Add the routes. `archiver` returns the present one."""
    api = _Api(settings, archiver)
    application.router.add_get(_ARCHIVE, api.archive)
    application.router.add_get(_ARCHIVE + "/{when:newest|-?[0-9]{1,12}}", api.state)
    application.router.add_get(_BACKUPS, api.listed)
    application.router.add_post(_BACKUPS, api.take)
    application.router.add_get(_BACKUPS + "/{backup}/files", api.files, allow_head=False)
    application.router.add_post("/v1/removals", api.removed)


def is_from(request: web.Request, addresses: Collection[str]) -> bool:
    """Return whether the client has shown the certificate of one of these nodes."""
    certificate = request.transport.get_extra_info("peercert") if request.transport else None
    names = (certificate or {}).get("subjectAltName", ())
    return any(("IP Address", address) in names for address in addresses)


class _Api:
    def __init__(self, settings: Settings, archiver: Callable[[], Archiver]) -> None:
        self._settings, self._archiver = settings, archiver
        self._states = ThreadPoolExecutor(LISTS_AT_ONCE)
        self._lists = ThreadPoolExecutor(LISTS_AT_ONCE)
        self._removals = ThreadPoolExecutor(LISTS_AT_ONCE)
        self._taking: set[str] = set()

    async def listed(self, request: web.Request) -> web.Response:
        app = self._app(request)
        try:
            found = await asyncio.wrap_future(self._lists.submit(history.listed, self._settings, app))
        except (BackupError, OSError) as error:
            raise _refusal(web.HTTPServiceUnavailable, str(error)) from error
        return web.json_response({"backups": found})

    async def archive(self, request: web.Request) -> web.Response:
        app = self._app(request)
        found = await asyncio.to_thread(summaries.one, self._settings, app, time.time())
        if found["saved"] is None:  # a new node or a standby has no summary, so only the destination can confirm that
            try:
                saved = await asyncio.wrap_future(self._lists.submit(self._archiver().saved, app))
            except (BackupError, OSError) as error:
                raise _refusal(web.HTTPServiceUnavailable, str(error)) from error
            found = await asyncio.to_thread(summaries.one, self._settings, app, time.time(), **saved)
        return web.json_response(found)

    async def state(self, request: web.Request) -> web.Response:
        app, when = self._app(request), request.match_info["when"]
        second = None if when == "newest" else int(when)

        def choose() -> Json:
            self._archiver().hurry(app, second)
            return restoring.choose(self._settings, app, second)

        try:
            found = await asyncio.wrap_future(self._states.submit(choose))
        except (BackupError, OSError) as error:
            raise _refusal(web.HTTPServiceUnavailable, str(error)) from error
        return web.json_response(found, status=404 if "error" in found else 200)

    async def take(self, request: web.Request) -> web.StreamResponse:
        """The backup goes on if the console stops listening."""
        app, team = self._app(request), request.match_info["team"]
        try:
            by = documents.parse(_Wanted, json.loads(await request.read()), "request").by[:200]
        except (documents.SettingsError, ValueError) as error:
            raise _refusal(web.HTTPBadRequest, f'expected {{"by": NAME}}: {error}') from error
        if app in self._taking:
            raise _refusal(web.HTTPConflict, f"another backup of {app} is being taken")
        if sum(each.startswith(f"{team}/") for each in self._taking) >= OF_A_TEAM:
            raise _refusal(web.HTTPConflict, f"team {team} is taking {OF_A_TEAM} backups, which is the limit")
        lines = self._begin(app, by)
        response = web.StreamResponse(headers={"Content-Type": "application/x-ndjson"})
        await response.prepare(request)
        line: Json = {}
        while "result" not in line and "error" not in line:
            line = {}
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(BEAT_SECONDS):
                    line = await lines.get()
            await response.write(json.dumps(line).encode() + b"\n")
        return response

    async def files(self, request: web.Request) -> web.StreamResponse:
        name = request.match_info["backup"]
        content = restoring.content if restoring.is_virtual(name) else history.content
        blocks = content(self._settings, self._app(request), name)
        thread, response = ThreadPoolExecutor(1), web.StreamResponse()
        try:
            while block := await asyncio.wrap_future(thread.submit(next, blocks, b"")):
                await response.prepare(request)
                await response.write(block)
        except (BackupError, OSError) as error:
            if not response.prepared:
                kind = web.HTTPNotFound if isinstance(error, NoSuchBackupError) else web.HTTPServiceUnavailable
                raise _refusal(kind, str(error)) from error
            log.warning("%s: %s", request.path, error)
            if request.transport:
                request.transport.abort()
        finally:
            thread.submit(blocks.close)
            thread.shutdown(wait=False)
        return response

    async def removed(self, request: web.Request) -> web.Response:
        self._admit(request)
        try:
            records = documents.parse(_Removed, json.loads(await request.read()), "request").removals
        except (documents.SettingsError, ValueError) as error:  # its text may quote a hash
            raise _refusal(web.HTTPBadRequest, 'expected {"removals": [RECORD]}') from error
        try:
            if records:
                await asyncio.wrap_future(self._removals.submit(removals.add, self._settings, records))
        except (BackupError, OSError) as error:
            raise _refusal(web.HTTPServiceUnavailable, str(error)) from error
        return web.json_response({})

    def _begin(self, app: str, by: str) -> asyncio.Queue[Json]:
        """Start a backup, and return its lines. The end of the service ends it like a kill, which harms nothing."""
        loop = asyncio.get_running_loop()
        lines: asyncio.Queue[Json] = asyncio.Queue()

        def say(text: str) -> None:
            loop.call_soon_threadsafe(lines.put_nowait, {"progress": text})

        def work() -> None:
            end: Json = {"error": "the backup service has a defect; its journal has the details"}
            try:
                end = history.add(self._settings, app, by, say)
            except (BackupError, OSError) as error:
                end = {"error": str(error)}
            finally:
                log.info("backup of %s by %r: %s", app, by, end.get("error") or end["result"]["name"])
                loop.call_soon_threadsafe(self._taking.discard, app)
                loop.call_soon_threadsafe(lines.put_nowait, end)

        self._taking.add(app)
        threading.Thread(target=work, daemon=True).start()
        return lines

    def _admit(self, request: web.Request) -> None:
        if not is_from(request, self._settings.consoles):
            raise _refusal(web.HTTPForbidden, "this needs the certificate of a console")

    def _app(self, request: web.Request) -> str:
        """Return TEAM/NAME of the path, if a console has sent the request."""
        self._admit(request)
        team, name = request.match_info["team"], request.match_info["name"]
        if not (is_label(team) and is_label(name)):
            raise _refusal(web.HTTPNotFound, "no application with `data` can have this name")
        return f"{team}/{name}"


def _refusal(kind: type[web.HTTPError], reason: str) -> web.HTTPError:
    return kind(text=json.dumps({"error": reason}), content_type="application/json")
