"""The exporter's own HTTP server, over TLS: /metrics, a path per relay, and /healthz without a login."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path

from aiohttp import web

from services.exporter import client
from services.exporter.metrics import CONTENT_TYPE, Metrics
from services.exporter.settings import Endpoint, Settings
from services.exporter.sources import (
    certificates,
    container_events,
    containers,
    elasticsearch,
    host,
    log_index,
    log_shipper,
    mesos,
    operation,
    scheduled_upgrade,
    self_check,
    silent_hosts,
    snapshots,
    zookeeper,
)
from utopia_lib.http.asynchronous import with_address
from utopia_lib.service import logins
from utopia_lib.service.settings import address

log = logging.getLogger("services.exporter")
_UP = "1 when this part of the node gave its metrics"
_TEXT = "text/plain; version=0.0.4; charset=utf-8"
_CERTIFICATE_SECONDS = 55.0  # between two handshakes with each service. Their alerts wait for 5 minutes or more
Source = Callable[[Metrics], Awaitable[None]]


def application(settings: Settings) -> web.Application:
    """Return the HTTP application. Only /healthz needs no login."""
    users = logins.load(settings.login_file)

    @web.middleware
    async def allowed(
        request: web.Request, handler: Callable[..., Awaitable[web.StreamResponse]]
    ) -> web.StreamResponse:
        if request.path != "/healthz" and not logins.allowed(request.headers.get("Authorization", ""), users):
            return web.Response(status=401, headers={"WWW-Authenticate": 'Basic realm="utopia-exporter"'})
        return await handler(request)

    app = web.Application(middlewares=[allowed])
    app.router.add_get("/healthz", _healthy)
    app.router.add_get("/metrics", _metrics(sources(settings), settings.statistics))
    for name, endpoint in settings.relays.items():
        app.router.add_get(f"/{name}", _relay(name, endpoint))
    return app


def sources(settings: Settings) -> Mapping[str, Source]:
    """Return the sources of this node, by the name in `utopia_part_up`."""
    found: dict[str, Source] = {}
    for name, endpoint in settings.mesos.items():
        found[f"mesos-{name}"] = lambda metrics, endpoint=endpoint: mesos.collect(metrics, endpoint)  # type: ignore[misc]
    if settings.docker_socket or "agent" in settings.mesos:
        totals, agent = containers.Totals(), settings.mesos.get("agent")
        events = container_events.Events(socket := settings.docker_socket)
        found["containers"] = lambda metrics: containers.collect(metrics, totals, events, agent, socket)
    if settings.zookeeper:
        found["zookeeper"] = lambda metrics: zookeeper.collect(metrics, settings.zookeeper)
    if member := settings.elasticsearch:
        found["elasticsearch"] = lambda metrics: elasticsearch.collect(metrics, member)
    if repository := settings.snapshots:
        taken = snapshots.Snapshots()
        found["snapshots"] = lambda metrics: taken.collect(metrics, repository)
    if index := settings.log_index:
        found["log-index"] = log_index.Search(index).collect
    for name, endpoint in settings.health.items():
        found[name] = _answers(endpoint)
    if program := settings.log_shipper:
        found["log-shipper"] = lambda metrics: log_shipper.collect(metrics, program)
    if settings.hosts:
        found["silent-hosts"] = lambda metrics: silent_hosts.collect(metrics, settings.hosts)
    return found | _of_host(settings)


def _of_host(settings: Settings) -> dict[str, Source]:
    found: dict[str, Source] = {}
    if settings.proof:
        found["node-proof"] = lambda metrics: self_check.collect(metrics, settings.proof)
    if settings.tls_ports:
        found["certificates"] = _certificates(settings.tls_ports, settings.tls_ca)
    if settings.units:
        found["units"] = host.failed_units
    found["own-name"] = lambda metrics: host.own_name(metrics, address(settings.bind)[0])
    if settings.markers:

        async def markers(metrics: Metrics) -> None:
            host.markers(metrics, settings.markers)

        found["markers"] = markers
    if settings.operation:
        found["operation"] = lambda metrics: operation.collect(metrics, settings.operation)
    if settings.scheduled_upgrade:
        found["scheduled-upgrade"] = lambda metrics: scheduled_upgrade.collect(metrics, settings.scheduled_upgrade)
    return found


def _certificates(ports: tuple[str, ...], ca: str) -> Source:
    """Return a source that repeats its last result for a minute, if all services had valid certificates."""
    last, due = Metrics(), -math.inf

    async def read(metrics: Metrics) -> None:
        nonlocal last, due
        if time.monotonic() >= due:
            found = Metrics()
            await certificates.collect(found, ports, ca)
            samples = (sample for family in found.collect() for sample in family.samples)
            valid = sum(each.value for each in samples if each.name == "utopia_certificate_valid")
            last, due = found, time.monotonic() + (_CERTIFICATE_SECONDS if valid == len(ports) else 0)
        metrics.take(last)

    return read


def _answers(endpoint: Endpoint) -> Source:
    """Return a source without metrics, which is up while the service answers 200."""

    async def ask(_metrics: Metrics) -> None:
        await client.get(endpoint, fresh=True)

    return ask


async def gather(wanted: Mapping[str, Source]) -> Metrics:
    """Query all sources at once. A source that fails loses only its own metrics."""
    metrics = Metrics()
    for name, error in zip(wanted, await asyncio.gather(*(_try(s, metrics) for s in wanted.values())), strict=True):
        metrics.gauge("utopia_part_up", _UP, float(error is None), {"part": name})
        if error:
            log.warning("%s: %s", name, error)
            metrics.comment(f"{name} is down: {error}")  # bootstrap/contracts/test_monitoring.py shows it
    return metrics


async def _try(source: Source, metrics: Metrics) -> str | None:
    own = Metrics()
    try:
        async with asyncio.timeout(client.SECONDS):
            await source(own)
    except TimeoutError as error:
        return str(error) or f"no answer within {client.SECONDS:g} s"
    except (OSError, ValueError, KeyError) as error:
        return with_address(error)
    metrics.take(own)
    return None


def _metrics(wanted: Mapping[str, Source], files: tuple[str, ...]) -> Callable[[web.Request], Awaitable[web.Response]]:
    async def answer(_request: web.Request) -> web.Response:
        body = (await gather(wanted)).text()
        for path in files:
            body += _file(Path(path))
        return web.Response(body=body, headers={"Content-Type": CONTENT_TYPE})

    return answer


def _file(path: Path) -> bytes:
    """Return metrics that another program wrote, or none before its first run."""
    try:
        return path.read_bytes()
    except OSError:
        return b""


def _relay(name: str, endpoint: Endpoint) -> Callable[[web.Request], Awaitable[web.Response]]:
    async def answer(_request: web.Request) -> web.Response:
        try:
            body = await client.get(endpoint)
        except OSError as error:
            why = with_address(error)
            log.warning("/%s: %s", name, why)
            return web.Response(status=502, text=f"{why}\n")
        return web.Response(body=body, headers={"Content-Type": _TEXT})

    return answer


async def _healthy(_request: web.Request) -> web.Response:
    return web.Response(text="OK\n")
