"""Report an application that can run on only one host, when that host does not answer. It gets no replacement."""

from __future__ import annotations

from functools import partial

from services.console.errors import AwayError
from services.console.explain import drained, risks
from services.console.explain.problem import Problem
from services.console.platform import backup_service, drains, mesos
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import folders
from services.console.records.progress import serves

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
    return explained(app, has_backups=console.settings.has_backups, is_unsaved=is_unsaved)


def is_unreachable(app: App) -> bool:
    """Return whether the scheduler itself has lost the application's only host."""
    host = drains.pinned_to(app.definition)
    return {each.state for each in app.instances if each.host == host} == {"TASK_UNREACHABLE"}


async def _is_silent(console: Console, app: App, host: str) -> bool:
    """Query Mesos too: the scheduler learns of the loss late, and then forgets the instance."""
    if is_unreachable(app):
        return True
    try:
        # Until the master notices, which takes 10 minutes after an election, instance and agent must be silent.
        if any(each.check.is_silent or each.unreached for each in app.instances):
            ask = partial(mesos.silent, console, [host])
            return bool(await console.shared.within(_SECONDS, ("silent", host), ask, _KEPT_SECONDS))
        agents = await console.shared.within(_SECONDS, "agents in time", partial(mesos.slaves, console))
    except (AwayError, TimeoutError):  # of Mesos, which is no evidence about the host
        return False
    return not any(each["hostname"] == host and each.get("active") for each in agents)


def explained(app: App, *, has_backups: bool, is_unsaved: bool = False) -> Problem:
    """Explain the loss, and the way to another host. `is_unsaved`: no backup of the database is known."""
    name, host = app.id[1:], drains.pinned_to(app.definition)
    wait = f"ask an operator about {host}; {name} starts by itself when the host returns"
    if not risks.has_data(app):
        text = f"The platform has no contact with {host}, and `place` ties {name} to it."
        return Problem(text, next=[wait, f"or remove {host} from `place` in utopia.yaml, and deploy"])
    text = f"The platform has no contact with {host}, which has the data of {name}."
    if not has_backups:
        return Problem(f"{text} No backup exists, because the environment has no destination for them.", next=[wait])
    if is_unsaved:
        search = f"utopia database backups {name}    searches the destination"
        return Problem(f"{text} No backup of it is known.", next=[wait, search])
    restore = f"database restore {name} --at latest" if folders.engine_of(app) else f"data restore -a {name}"
    return Problem(text, next=[wait, f"utopia {restore} --to HOST    if the host is lost for good"])
