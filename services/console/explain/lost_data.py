"""Report an application that runs on a new `data` folder, because its own has disappeared."""

from __future__ import annotations

import asyncio
from functools import partial

from services.console.errors import ConsoleError
from services.console.explain import risks
from services.console.explain.problem import Problem
from services.console.platform import data_service
from services.console.platform.context import Console
from services.console.platform.marathon import App

SHORT = "its data folder was lost"
_SECONDS = 3.0  # `status` must answer without the host
_KEPT_SECONDS = 30.0  # each request starts a program on the host, and pages ask every second


async def host(console: Console, app: App) -> str:
    """Return the host that reports such a folder, or an empty text. One that does not answer gives no evidence."""
    instance = next((each for each in app.instances if each.running), None)
    if instance is None or not risks.has_data(app):
        return ""
    ask = partial(data_service.lost, console.settings, "GET", instance.host, app.id.strip("/"))
    key = ("lost data", instance.id)
    try:
        async with asyncio.timeout(_SECONDS):
            if await console.shared.get(key, ask, _KEPT_SECONDS):
                console.shared.drop(key)  # the team can accept the folder at any moment, also through another console
                return instance.host
    except (ConsoleError, TimeoutError):
        return ""
    return ""


def problem(on: str) -> Problem:
    """Explain the loss. `on`: the host."""
    return Problem(
        f"The data folder had disappeared, so the application runs on a new one on {on}.",
        lines=["Backups keep the data from before the loss, and do not save the new folder."],
        next=[
            "if a disk is not mounted, ask an operator to mount it, and run `utopia restart`",
            "utopia data restore    returns to the newest backup from before the loss",
            "utopia data accept    keeps the new folder",
        ],
    )
