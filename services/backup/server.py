"""Answer /health, /v1/status and /metrics, and run the schedule. No answer here waits for the destination."""

from __future__ import annotations

import asyncio
import hmac
import ssl
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from aiohttp import web
from prometheus_client import CollectorRegistry, Gauge, generate_latest

from services.backup import console_api, handover, lease, same_disk, schedule, status
from services.backup.archive.archiver import Archiver
from services.backup.own import second_copy
from services.backup.settings import Settings
from utopia_lib.backups.errors import BackupError
from utopia_lib.service import daemon, http_server, logins
from utopia_lib.service.settings import SettingsError, address

_NEEDED = ("bind", "certificate", "key", "ca", "login_file")
_OF_ARCHIVES = (
    ("lag_seconds", "lag", "For how long the writes of a PostgreSQL have not reached the destination"),
    ("gap", "gap", "1 = WAL was lost in the last hour"),
)


def check(settings: Settings, config: str) -> tuple[ssl.SSLContext, logins.Logins]:
    """Read the files that a start needs, and change nothing. Raise SettingsError."""
    if lacking := [f"{key}: is missing" for key in _NEEDED if not getattr(settings, key)]:
        raise SettingsError(config, lacking)
    tls = daemon.server_tls(settings.certificate, settings.key)
    assert tls  # noqa: S101 - both files are named
    try:
        tls.load_verify_locations(settings.ca)
    except OSError as error:
        raise SettingsError("TLS", [f"{settings.ca} cannot be used: {error}"]) from error
    tls.verify_mode = ssl.CERT_OPTIONAL  # only consoles and the other service show a certificate
    return tls, logins.load(settings.login_file, "login_file")


async def serve(settings: Settings, config: str) -> None:
    """Serve until SIGTERM or SIGINT. Raise SettingsError or OSError."""
    tls, readers = check(settings, config)
    archiver = Archiver(settings)

    async def work() -> None:
        nonlocal archiver
        archiver = Archiver(settings)  # another writer may have outdated all that the former one knew
        with archiver.running():
            await schedule.keep(settings, config)

    async def keep() -> None:
        if settings.peer:
            from services.backup import pair  # a single service needs no memory for kazoo

            await pair.keep(settings, work)
        else:
            if (former := Path(settings.folder, lease.FILE)).exists():  # there was another service
                handover.begin_term(settings)
                former.unlink()
            await work()

    routes = application(settings, readers, lambda: archiver)
    async with http_server.listening(routes, *address(settings.bind), tls=tls):
        with second_copy.running(settings):
            await daemon.until_signal(keep())


def application(
    settings: Settings, readers: Mapping[str, str], archiver: Callable[[], Archiver] | None = None
) -> web.Application:
    """Return the routes."""
    disks, idle = same_disk.Watch(settings), Archiver(settings)

    async def current(request: web.Request) -> dict[str, Any]:
        if not logins.allowed(request.headers.get("Authorization", ""), readers):
            raise web.HTTPUnauthorized(headers={"WWW-Authenticate": 'Basic realm="utopia-backup"'})
        return await asyncio.to_thread(status.current, settings, time.time())

    async def health(_request: web.Request) -> web.Response:
        return web.json_response({"serving": True, "writes": bool(lease.term(settings))})

    async def hand_over(request: web.Request) -> web.Response:
        try:
            shown = request.headers.get("Authorization", "").encode(errors="replace")
            is_peer = settings.peer and console_api.is_from(request, [address(settings.peer)[0]])
            if not (is_peer and hmac.compare_digest(shown, handover.proof(settings).encode())):
                raise web.HTTPForbidden(text="this needs the other backup service, with the same destination")
            return web.json_response(await asyncio.to_thread(handover.offer, settings, request.query.get("files", "")))
        except (BackupError, OSError) as error:
            raise web.HTTPServiceUnavailable(text=str(error)) from error

    async def as_json(request: web.Request) -> web.Response:
        return web.json_response({**await current(request), "same_disk": await asyncio.to_thread(disks.folders)})

    async def as_metrics(request: web.Request) -> web.Response:
        return web.Response(text=metrics(await current(request)))

    made = web.Application()
    made.add_routes([web.get("/health", health), web.get("/v1/status", as_json), web.get("/metrics", as_metrics)])
    made.router.add_get(handover.PATH, hand_over)
    console_api.add(made, settings, archiver or (lambda: idle))
    return made


def metrics(now: Mapping[str, Any]) -> str:
    """Return a status in Prometheus' text format. A standby knows too little for any other metric than its role."""
    registry = CollectorRegistry()
    Gauge("utopia_backup_leader", "1 = this service writes, 0 = it stands by", registry=registry).set(now["writes"])
    if not now["writes"]:
        return generate_latest(registry).decode()
    newest = now["newest"] or {}
    gauges = (
        ("taken_seconds", "When the newest backup was begun, 0 = there is none", newest.get("taken", 0)),
        ("duration_seconds", "How long the newest backup took", newest.get("seconds", 0)),
        ("bytes", "Size of the newest backup, before deduplication", newest.get("bytes", 0)),
        ("missing", "What the newest backup could not take", len(newest.get("missing", ()))),
        ("failed", "1 = the last attempt or its second copy failed", bool(now["failure"] or now.get("of_own"))),
        ("damaged", "1 = the destination is damaged, and needs a repair", bool(now.get("damage"))),
        ("old", "1 = the schedule has missed two backups", now["old"]),
        ("held", "1 = a restore is unfinished, so no backup is taken", now["hold"]),
        ("running", "1 = a backup is being taken", now["running"]),
        ("retention_failed", "1 = old backups could not be removed", bool(now["retention"])),
        ("every_seconds", "Time between scheduled backups, 0 = never", now["every_seconds"]),
    )
    for name, text, value in gauges:
        Gauge(f"utopia_backup_{name}", text, registry=registry).set(value)
    for name, key, text in _OF_ARCHIVES:
        gauge = Gauge(f"utopia_backup_archive_{name}", text, ["database"], registry=registry)
        for database, archive in now.get("archives", {}).items():
            gauge.labels(database).set(archive[key] or 0)
    return generate_latest(registry).decode()
