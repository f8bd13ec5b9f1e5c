"""Report an application whose `data` folder is lost or stale. It needs no running instance."""

from __future__ import annotations

import contextlib
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from functools import partial

from services.console.errors import ConsoleError
from services.console.explain import last_known
from services.console.explain.problem import Problem
from services.console.platform import data_service
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import folders
from services.console.records.documents import Json

SHORT, MOVED = "its data folder was lost", "its data is on another host"
_SECONDS = 3.0  # `status` must answer without the host
_KEPT_SECONDS = 30.0  # each request is work for the host, and pages ask every second


@dataclass(frozen=True, slots=True)
class Loss:
    """`is_down`: nothing starts on the folder. `moved_to`: the host with the current folder, if this one is stale."""

    host: str
    is_down: bool = True
    moved_to: str = ""

    @property
    def short(self) -> str:
        """Return the words for `status`."""
        return MOVED if self.moved_to else SHORT


async def find(console: Console, app: App) -> Loss | None:
    """Return what the host reports of such a folder. One that does not answer gives no evidence."""
    if not (on := folders.host_of(app)):
        return None
    ask = partial(console.shared.remember, ("lost data", app.id, on), partial(folders.exchange, console, app))
    try:
        answer = await console.shared.within(_SECONDS, _key(app), ask, _KEPT_SECONDS)
    except (ConsoleError, TimeoutError):
        return None
    if not answer["lost"]:
        return None
    forget(console, app)  # the team can accept the folder at any moment, also through another console
    return Loss(on, folders.stays_down(app, answer), await _last_host(console, app, on, answer.get("moved_to", "")))


async def _last_host(console: Console, app: App, first: str, host: str) -> str:
    """Follow the marks of further moves, as far as the hosts answer."""
    visited = [first]
    with contextlib.suppress(ConsoleError):
        while host and host not in visited:
            visited.append(host)
            answer = await data_service.about_loss(console.settings, "GET", host, app.id[1:], _SECONDS, record={})
            host = answer.get("moved_to", "")
    return visited[-1] if visited[1:] else ""


def missed(console: Console, app: App) -> list[Json]:
    """Return the loss that the host last reported, if it gives no answer now. Call it after `find`."""
    on = folders.host_of(app)
    known = console.shared.missed(("lost data", app.id, on))
    if not (known and known.value["lost"]):
        return []
    return [last_known.source(on, known.age, MOVED if known.value.get("moved_to") else SHORT)]


async def obstacle(console: Console, app: App) -> Problem | None:
    """Explain the folder that keeps an application from starting, if there is one."""
    loss = await find(console, app)
    return explained(app, loss, has_backups=console.settings.has_backups)[0] if loss and loss.is_down else None


def forget(console: Console, app: App) -> None:
    """Make the next call of `host` query the host."""
    console.shared.drop(_key(app))


def _key(app: App) -> Hashable:
    instances = ((each.id, each.healthy) for each in app.instances)
    return ("lost data", app.id, folders.host_of(app), app.failure, *instances)


def explained(app: App, loss: Loss, others: Sequence[Problem] = (), *, has_backups: bool = True) -> list[Problem]:
    """Return the loss, and the other problems that it leaves unexplained. No rollback brings data back."""
    if loss.moved_to:
        return [_stale(app, loss)]
    return [_down(app, loss.host, has_backups=has_backups)] if loss.is_down else [_emptied(loss.host), *others]


def _emptied(on: str) -> Problem:
    return Problem(
        f"The data folder on {on} was emptied or replaced, and the application goes on without its former files.",
        lines=["Backups keep the data from before the loss, and do not save the new folder."],
        next=[
            "if a disk is not mounted, ask an operator to mount it, and run `utopia restart`",
            "utopia data restore    returns to the newest backup from before the loss",
            "utopia data accept    keeps the new folder",
            "utopia data accept --may-be-empty    if the application itself empties the folder",
        ],
    )


def _down(app: App, on: str, *, has_backups: bool) -> Problem:
    name, kind = app.id[1:], "database" if folders.engine_of(app) else "application"
    runs = any(each.running for each in app.instances)
    effect = f"The {kind} still runs, but no backup saves its writes" if runs else f"The {kind} stays down"
    then = f"then run `utopia restart -a {name}`" if runs else f"the {kind} then starts by itself"
    steps = [
        f"if a disk is not mounted, ask an operator to mount it; {then}",
        *([f"{_command(app, 'restore')}    returns to the newest saved state"] if has_backups else ()),
        f"{_command(app, 'accept')}    gives up the lost data",
    ]
    return Problem(f"The data folder of {name} on {on} has disappeared or was emptied. {effect}.", next=steps)


def _stale(app: App, loss: Loss) -> Problem:
    name, old, new = app.id[1:], loss.host, loss.moved_to
    return Problem(
        f"The data of {name} has moved to {new}, but its release names {old}. Nothing starts on the old folder.",
        lines=["A restore of ZooKeeper forgets the moves that came after its backup."],
        next=[
            f"if an instance still runs on {new}, ask an operator to run `bootstrap recovery --end-newer {name}` first",
            f"utopia data restore left-behind --to {new} -a {name}    returns to the current data",
            f"{_command(app, 'accept')}    gives up what was written since it left {old}",
        ],
    )


def _command(app: App, action: str) -> str:
    name = app.id[1:]
    return f"utopia database {action} {name}" if folders.engine_of(app) else f"utopia data {action} -a {name}"
