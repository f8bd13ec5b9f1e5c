"""Report an application whose `data` folder has disappeared or was emptied. It needs no running instance."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from functools import partial

from services.console.errors import ConsoleError
from services.console.explain import last_known
from services.console.explain.problem import Problem
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import folders
from services.console.records.documents import Json

SHORT = "its data folder was lost"
_SECONDS = 3.0  # `status` must answer without the host
_KEPT_SECONDS = 30.0  # each request is work for the host, and pages ask every second


async def host(console: Console, app: App) -> str:
    """Return the host that reports such a folder, or an empty text. One that does not answer gives no evidence."""
    if not (on := folders.host_of(app)):
        return ""
    ask = partial(console.shared.remember, ("lost data", app.id, on), partial(folders.exchange, console, app))
    try:
        if (await console.shared.within(_SECONDS, _key(app), ask, _KEPT_SECONDS))["lost"]:
            forget(console, app)  # the team can accept the folder at any moment, also through another console
            return on
    except (ConsoleError, TimeoutError):
        return ""
    return ""


def missed(console: Console, app: App) -> list[Json]:
    """Return the loss that the host last reported, if it gives no answer now. Call it after `host`."""
    on = folders.host_of(app)
    known = console.shared.missed(("lost data", app.id, on))
    return [last_known.source(on, known.age, SHORT)] if known and known.value["lost"] else []


async def of_database(console: Console, app: App) -> Problem | None:
    """Explain the loss that keeps a database from starting, if there is one. Other applications get a new folder."""
    on = folders.engine_of(app) and await host(console, app)
    return explained(app, on, has_backups=console.settings.has_backups)[0] if on else None


def forget(console: Console, app: App) -> None:
    """Make the next call of `host` query the host."""
    console.shared.drop(_key(app))


def _key(app: App) -> Hashable:
    instances = ((each.id, each.healthy) for each in app.instances)
    return ("lost data", app.id, folders.host_of(app), app.failure, *instances)


def problem(on: str) -> Problem:
    """Explain the loss. `on`: the host."""
    return Problem(
        f"The data folder had disappeared or was emptied, so the application gets a new one on {on}.",
        lines=["Backups keep the data from before the loss, and do not save the new folder."],
        next=[
            "if a disk is not mounted, ask an operator to mount it, and run `utopia restart`",
            "utopia data restore    returns to the newest backup from before the loss",
            "utopia data accept    keeps the new folder",
            "utopia data accept --may-be-empty    if the application itself empties the folder",
        ],
    )


def explained(app: App, on: str, others: Sequence[Problem] = (), *, has_backups: bool = True) -> list[Problem]:
    """Return the loss, and the other problems that it leaves unexplained. No rollback brings data back."""
    if not folders.engine_of(app):
        return [problem(on), *others]
    name = app.id[1:]
    runs = any(each.running for each in app.instances)
    effect = "The server still runs, but no backup saves its writes" if runs else "The database stays down"
    restore = f"utopia database restore {name}    returns to the newest saved state"
    then = f"then run `utopia restart -a {name}`" if runs else "the database then starts by itself"
    steps = [
        f"if a disk is not mounted, ask an operator to mount it; {then}",
        *([restore] if has_backups else ()),
        f"utopia database accept {name}    gives up the lost data",
    ]
    return [Problem(f"The data folder of {name} on {on} has disappeared or was emptied. {effect}.", next=steps)]
