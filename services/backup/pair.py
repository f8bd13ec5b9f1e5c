"""Let one of two services write. ZooKeeper elects it, and the second leaves the election to the admin node's."""

from __future__ import annotations

import asyncio
import logging
import uuid
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

from services.backup import admin_files, handover, lease, store
from services.backup.parts.zookeeper import session
from services.backup.settings import Settings
from utopia_lib.service import logins
from utopia_lib.service.zookeeper.connection import Connection
from utopia_lib.service.zookeeper.election import Election
from utopia_lib.service.zookeeper.sessions import Sessions

log = logging.getLogger(__name__)
RENEW_SECONDS = 2.0
_LOOK_SECONDS = 0.5
Work = Callable[[], Coroutine[Any, Any, None]]


async def keep(settings: Settings, work: Work) -> None:
    """Run `work` during each of our terms, until cancelled. Raise SettingsError."""
    ensemble = session.section(settings)
    login = logins.load_own(ensemble.login_file, "zookeeper.login_file")
    sessions = Sessions(",".join(ensemble.servers), login, ensemble.ca_file)
    async with asyncio.TaskGroup() as group:
        group.create_task(sessions.keep(partial(_stand, settings)))
        group.create_task(_work_in_terms(settings, work))
        with handover.following(settings):
            await asyncio.Future()


async def _work_in_terms(settings: Settings, work: Work) -> None:
    while True:
        while not (term := lease.term(settings)):
            await asyncio.sleep(_LOOK_SECONDS)
        log.info("this service writes the backups")
        async with asyncio.TaskGroup() as group:
            task = group.create_task(work())
            while lease.term(settings) == term:
                await asyncio.sleep(_LOOK_SECONDS)
            task.cancel()
        log.warning("this service has stopped writing, because its lease has ended")


async def _stand(settings: Settings, connection: Connection) -> None:
    while True:
        if await _may_stand(settings, connection, own=0):
            election = Election(connection, session.WRITERS, settings.bind)
            try:
                await asyncio.to_thread(store.note_change, settings)  # it fails on a full disk: then the other writes
                await election.start()
                await _renew(settings, connection, election)
            except OSError as error:
                log.warning("this service cannot write the backups: %s", error)
            if connection.connected:
                await election.abdicate()
            else:  # our node would stay; it goes with the session
                return
        await asyncio.sleep(RENEW_SECONDS)


async def _may_stand(settings: Settings, connection: Connection, *, own: int) -> bool:
    """Return whether we should be a candidate. `own`: the number of our nodes in the election."""
    if not settings.is_second:
        return True
    if store.is_held(settings) or not admin_files.exist(settings):
        return False
    return len(await connection.children(session.WRITERS)) <= own or bool(own and store.is_taking(settings))


async def _renew(settings: Settings, connection: Connection, election: Election) -> None:
    """Renew the lease while we are elected. A new term starts only when each earlier lease has ended."""
    elected = None
    while not election.lost.done() and await _may_stand(settings, connection, own=1):
        asked = lease.now()
        if await election.confirm():
            elected = elected or lease.now()
            term = lease.term(settings)
            if not term and asked - elected >= lease.SECONDS:
                await asyncio.to_thread(handover.begin_term, settings)
                term = uuid.uuid4().hex
            await asyncio.to_thread(lease.write, settings, term, asked)
        await asyncio.wait({election.lost}, timeout=RENEW_SECONDS)
