"""Delete one folder on one host, unless its application needs it."""

from __future__ import annotations

import time

from services.console.data import agents, claims, restore_origin
from services.console.errors import ConsoleError, Exit, unchanged
from services.console.platform import marathon
from services.console.platform.context import Console
from services.console.platform.service import Answer
from services.console.records import data_hosts, database_users, folders, history, running, watches


async def remove(console: Console, app: str, host: str) -> bool:
    """Delete the folder. Return False if the host is still freeing its disk space. Raise ConsoleError."""
    job = await running.job_of(console.store, app)
    watched = any(each == app for each, _ in await watches.active(console.store))
    live = await marathon.read(console.marathon, f"/{app}")
    state = claims.state(host, live)
    if state == claims.IN_USE:
        raise _in_use(app, host, "", f"utopia scale 0 -a {app}", f"or: utopia remove -a {app}")
    if job or (watched and live and state == claims.LEFT):  # its rollback could return to this folder
        raise _in_progress(app)
    if live is None or state == claims.STOPPED:
        await database_users.refuse_removal(console.store, app)
    answer = await _delete(console, app, host)
    if answer.status == 409:
        raise _in_use(app, host, "a container with this folder still runs", "try again when it has stopped")
    was_lost = answer.status == 404 and await folders.had_data(console.store, app, host)
    await folders.forget(console.store, app, host)
    if answer.status == 404 and await data_hosts.read(console.store, app) != host and not was_lost:
        raise ConsoleError(
            f"{app} has no data on {host}", status=Exit.USAGE, http=404, next_steps=(f"utopia data list -a {app}",)
        )
    if answer.status == 404 and state == claims.STOPPED and not (was_lost and answer.document):  # its host exists
        raise unchanged(
            f"{app} has no data on {host}, but is bound to this host",
            409,
            f"utopia remove -a {app}",
            "then run this command again",
        )
    was_current = state == claims.STOPPED or await data_hosts.read(console.store, app) == host
    if state == claims.LEFT:  # a stopped application starts on the same host again
        await data_hosts.forget(console.store, app, host)
    if was_current:  # otherwise backups would report the folder as lost, and a restore would return it
        for newest in (await history.numbers(console.store, app))[:1]:
            await history.change(console.store, app, newest, data_removed=time.time())
    return bool(answer.document.get("finished", True))


async def remove_former(console: Console, app: str, host: str, name: str) -> bool:
    """Delete a folder that a restore has set aside. Otherwise the same as `remove`."""
    if await running.job_of(console.store, app):  # a restore may read this folder, or return to it
        raise _in_progress(app)
    answer = await _delete(console, app, host, f"@{name}") if restore_origin.is_former(name) else Answer(404, {})
    if answer.status == 409:
        raise _in_use(app, host, "a container with this folder still runs", "try again when it has stopped")
    if answer.status == 404:
        what = f"{app} has no former folder {name!r} on {host}"
        raise ConsoleError(what, status=Exit.USAGE, http=404, next_steps=(f"utopia data list -a {app}",))
    return bool(answer.document["finished"])


async def _delete(console: Console, app: str, host: str, label: str = "") -> Answer:
    async with agents.connected(console.settings) as known:
        if host not in known.urls:
            return Answer(404, {})
        try:
            return await known.request("DELETE", host, f"/{app}{label}")
        except agents.AgentError as error:
            raise ConsoleError(
                f"{host} did not confirm that the data of {app} is deleted",
                status=Exit.UNREACHABLE,
                http=503,
                cause=str(error),
                next_steps=(f"utopia data list -a {app}    shows what is left",),
            ) from error


def _in_progress(app: str) -> ConsoleError:
    return ConsoleError(
        f"a deployment of {app} is in progress, or can still be rolled back",
        outcome="nothing was deleted",
        status=Exit.IN_PROGRESS,
        http=409,
        next_steps=(f"wait for its end: utopia status -w -a {app}",),
    )


def _in_use(app: str, host: str, cause: str, *next_steps: str) -> ConsoleError:
    what = f"the data of {app} on {host} is in use"
    return ConsoleError(
        what, outcome="nothing was deleted", status=Exit.INVALID, http=409, cause=cause, next_steps=next_steps
    )
