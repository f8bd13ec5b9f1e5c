"""Run one console: it serves the API, and conducts all deployments while it is the leader."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import socket
from typing import Any

from services.console.autoscaling import loop as autoscaling
from services.console.data import loss, preview_end
from services.console.errors import AwayError
from services.console.platform import fencing, removals
from services.console.platform.context import Console
from services.console.platform.service import Service
from services.console.records import running
from services.console.rollout import conductor
from services.console.server import application
from services.console.sets import conduct as sets
from services.console.settings import Settings
from services.console.standby import keeper
from services.console.state.store import Store
from services.console.webhooks import courier
from utopia_lib.service import daemon, http_server, logins
from utopia_lib.service.failover_store import FailoverStore
from utopia_lib.service.peers import Endpoints
from utopia_lib.service.settings import address, secret
from utopia_lib.service.zookeeper.connection import Connection
from utopia_lib.service.zookeeper.election import Election
from utopia_lib.service.zookeeper.sessions import Sessions

log = logging.getLogger("services.console")

ROOT = "/utopia"  # in ZooKeeper
PAUSE = 1.0  # s between two candidacies, so that another console leads after a defect


async def serve(settings: Settings) -> None:
    """Run until SIGTERM or SIGINT. Raise SettingsError, and OSError if the address cannot be bound."""
    tls = daemon.server_tls(settings.certificate, settings.key)
    login = logins.load_own(settings.zookeeper_login_file, "zookeeper_login_file")
    sessions = Sessions(",".join(settings.zookeeper), login, settings.zookeeper_ca_file)
    operator_password = secret(settings.operator_password_file, "operator_password_file")
    async with contextlib.AsyncExitStack() as closing:
        console = _console(settings, Store(sessions.current, ROOT), closing)
        host, port = address(settings.bind)
        await closing.enter_async_context(
            http_server.listening(application(console, operator_password), host, port, tls=tls)
        )
        log.info("listening at %s", settings.bind)
        own_name = f"{socket.gethostname()}:{port}"
        await daemon.until_signal(sessions.keep(lambda connection: _in_session(console, connection, own_name)))
        log.info("stopped")


async def _in_session(console: Console, connection: Connection, own_name: str) -> None:
    expiring = asyncio.create_task(_expire_answers(console))
    try:
        await lead(console, connection, own_name)
    finally:
        expiring.cancel()


async def _expire_answers(console: Console) -> None:
    """Let no shared answer outlast a deployment, which can take less time than answers are kept."""
    while True:
        try:
            change = await console.store.next_change(running.FOLDER)
        except AwayError:  # the session reports that
            await asyncio.sleep(PAUSE)
            continue
        console.shared.expire()  # nothing was watched until now
        await asyncio.wait([change])
        console.shared.expire()


async def lead(console: Console, connection: Connection, own_name: str) -> None:
    """Stand for election again and again, and conduct deployments while elected. A defect there ends no session."""
    while True:
        await _one_term(console, connection, own_name)
        await asyncio.sleep(PAUSE)


async def _one_term(console: Console, connection: Connection, own_name: str) -> None:
    election = Election(connection, f"{ROOT}/leader", own_name)
    await election.start()
    work = asyncio.create_task(_conduct(console, election))
    try:
        either: set[asyncio.Future[Any]] = {work, election.lost}
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
    finally:
        work.cancel()
        await asyncio.wait({work})
        if connection.connected:
            await election.abdicate()


async def _conduct(console: Console, election: Election) -> None:
    await election.elected.wait()
    console = fencing.for_leader(console, election.confirm)
    fencing.TERM.set(election.confirm)
    try:
        async with asyncio.TaskGroup() as group:
            group.create_task(preview_end.run(console))
            group.create_task(loss.run(console))
            group.create_task(sets.run(console))
            group.create_task(keeper.run(console))
            group.create_task(courier.run(console))
            group.create_task(removals.run(console))
            group.create_task(autoscaling.run(console))
            await conductor.run(console)
    except Exception:
        log.exception("the conductor failed; another console leads")


def _console(settings: Settings, store: Store, closing: contextlib.AsyncExitStack) -> Console:
    def service(name: str, key: str, endpoints: Endpoints) -> Service:
        login = logins.load_first(endpoints.login_file, f"{key}.login_file") if endpoints.login_file else None
        made = Service(name, endpoints.urls, login=login, ca=endpoints.ca)
        closing.push_async_callback(made.close)
        return made

    failover = None
    if own := settings.failover_store:
        login = logins.load_first(own.login_file or "", "failover_store.login_file")
        failover = FailoverStore(own.urls, login, daemon.client_tls(own.ca))
        closing.push_async_callback(failover.close)
    return Console(
        settings,
        store,
        service("Marathon", "marathon", settings.marathon),
        service("The router", "router", settings.router),
        service("Mesos", "mesos", settings.mesos) if settings.mesos else None,
        service("The log index", "index", settings.index) if settings.index else None,
        service("Prometheus", "metrics", settings.metrics) if settings.metrics else None,
        failover,
    )
