"""Report an application that can run on only one host, when that host does not answer. It gets no replacement."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial

from services.console.errors import AwayError
from services.console.explain import capacity, drained, risks
from services.console.explain.problem import Problem
from services.console.platform import backup_service, drains, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import folders
from services.console.records.documents import Json
from services.console.records.progress import serves
from utopia_lib.model.databases import pair
from utopia_lib.model.definition.labels import STANDBY
from utopia_lib.service.constraints import HOSTNAME_FIELDS

_SECONDS = 2.5  # the agent gets 2
_KEPT_SECONDS = 4.0


async def problem(console: Console, app: App) -> Problem | None:
    """Explain the lost host, if there is one. A drain for maintenance has its own advice."""
    host = drains.pinned_to(app.definition)
    if not host or any(serves(app, each) for each in app.instances) or not await _is_silent(console, app, host):
        return None
    if drained.stopped(app, await drains.known(console)):
        return None
    ask = partial(backup_service.is_unsaved, console.settings, app.id[1:])
    is_unsaved = bool(folders.engine_of(app)) and await console.shared.get(("unsaved", app.id), ask, _KEPT_SECONDS)
    target = await _survivor(console, app, host) if risks.has_data(app) else ""
    return explained(app, has_backups=console.settings.has_backups, is_unsaved=is_unsaved, target=target)


def short(host: str) -> str:
    """Return the words for `status`."""
    return f"its host {host} does not answer"


async def in_rows(console: Console, rows: Sequence[Json], apps: Sequence[Json]) -> list[Json]:
    """Name the host in each row that is down because Mesos lacks it. `apps`: Marathon's documents."""
    pinned = {each["id"].strip("/"): drains.pinned_to(each) for each in apps}
    hosts = [
        pinned.get(f"{row['team']}/{row['name']}") if row["problem"] and not row["healthy"] else "" for row in rows
    ]
    if not any(hosts):
        return list(rows)
    try:
        here = {"", None, *await _connected(console), *await drains.known(console)}
    except (AwayError, TimeoutError):
        return list(rows)
    return [row if on in here else row | {"problem": short(str(on))} for row, on in zip(rows, hosts, strict=True)]


async def _connected(console: Console) -> set[str]:
    agents = await console.shared.within(_SECONDS, "agents in time", partial(mesos.slaves, console))
    return {each["hostname"] for each in agents if each.get("active")}


async def _survivor(console: Console, app: App, lost: str) -> str:
    """Return the host with the most free memory that can run the application, or "" if none is known."""
    rules = [each for each in app.definition["constraints"] if each[0] not in HOSTNAME_FIELDS or each[1] != "IS"]
    definition = {**app.definition, "constraints": rules, "instances": 1}
    try:
        async with asyncio.timeout(_SECONDS):
            agents = await mesos.usable(console, definition)
    except (AwayError, TimeoutError):
        return ""
    closed = {lost, *await drains.known(console), *await drains.failing(console)}
    ordered = sorted(
        (each for each in agents if each.hostname not in closed), key=lambda x: (-x.free["mem"], x.hostname)
    )
    return next((each.hostname for each in ordered if capacity.assess(definition, [each], ())["fits"]), "")


def is_unreachable(app: App) -> bool:
    """Return whether the scheduler itself has lost the application's only host."""
    host = drains.pinned_to(app.definition)
    return {each.state for each in app.instances if each.host == host} == {"TASK_UNREACHABLE"}


async def _is_silent(console: Console, app: App, host: str) -> bool:
    """Query Mesos too: the scheduler learns of the loss late, and then forgets the instance."""
    if is_unreachable(app):
        return True
    try:
        # Until the master notices, instance and agent must be silent.
        if any(each.check.is_silent or each.unreached for each in app.instances):
            ask = partial(mesos.silent, console, [host])
            return bool(await console.shared.within(_SECONDS, ("silent", host), ask, _KEPT_SECONDS))
        return host not in await _connected(console)
    except (AwayError, TimeoutError):  # of Mesos, which is no evidence about the host
        return False


def explained(app: App, *, has_backups: bool, is_unsaved: bool = False, target: str = "") -> Problem:
    """Explain the loss, and the way to the host `target`. `is_unsaved`: no backup of the database is known."""
    name, host = app.id[1:], drains.pinned_to(app.definition)
    wait = f"ask an operator about {host}; {name} starts by itself when the host returns"
    if not risks.has_data(app):
        text = f"The platform has no contact with {host}, and `place` ties {name} to it."
        return Problem(text, next=[wait, f"or remove {host} from `place` in utopia.yaml, and deploy"])
    if STANDBY in app.labels:
        text = f"The platform has no contact with {host}, which has one member of the database {pair.first(name)}."
        wait = f"ask an operator about {host}; that member rejoins by itself when the host returns"
        return Problem(text, next=["utopia database list    shows whether the other member serves", wait])
    text = f"The platform has no contact with {host}, which has the data of {name}."
    if not has_backups:
        return Problem(f"{text} No backup exists, because the environment has no destination for them.", next=[wait])
    if is_unsaved:
        search = f"utopia database backups {name}    searches the destination"
        return Problem(f"{text} No backup of it is known.", next=[wait, search])
    restore = f"database restore {name} --at latest" if folders.engine_of(app) else f"data restore -a {name}"
    remark = "if the host is lost for good" + ("" if target else ". No other host is known to have room for it now")
    return Problem(text, next=[wait, f"utopia {restore} --to {target or 'HOST'}    {remark}"])
