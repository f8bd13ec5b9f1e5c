"""Deploy the databases that a plan needs first."""

from __future__ import annotations

import time
from typing import Any, Protocol

from utopia.cli._busy import ASK_SECONDS, OUTDATED, waited
from utopia.console.client import Console
from utopia.errors import Exit, UtopiaError
from utopia.names import PREVIEW_IMAGES
from utopia.screen.output import Screen

Json = dict[str, Any]

_DATABASE_SECONDS = 900.0  # for which a deployment waits for that of its database by another client


class _Deployment(Protocol):
    screen: Screen
    console: Console

    def started(self, request: Json) -> Json: ...
    def followed(self, started: Json) -> int: ...
    def wait_for_end(self, deadline: float) -> None: ...


def provide(own: _Deployment, due: Json, user: str, wait: float) -> int:
    """Deploy a database that the plan of `user` needs, or wait for the client that does. Return the exit status."""
    from utopia.cli import _database_image

    app, request = due["app"], due["request"]
    own.screen.gap()
    if due["running"]:
        own.screen.line(f"Waiting for the deployment of {app}.")
        own.wait_for_end(deadline := time.monotonic() + (wait or _DATABASE_SECONDS))
        if time.monotonic() > deadline:
            raise waited(f"the database {app} is not ready")
        time.sleep(ASK_SECONDS)  # its lock outlasts its last event
        return Exit.OK
    if build := due["build"]:
        folder = app.split("/")[0] + (f"/{PREVIEW_IMAGES}" if "preview" in request else "")
        image = _database_image.pushed(own.screen, own.console, folder, build["engine"], build["tag"])
        request = {**request, "image": image}
    own.screen.line(f"Deploying the database {app}.")
    try:
        started = own.started(request)
    except UtopiaError as error:
        if error.more.get("running") or OUTDATED in error.what:  # the next plan waits for the other client
            return Exit.OK
        own.screen.file = f"the settings of {app}"
        raise
    with own.screen.about(own.screen.file, app):
        status = own.followed(started)
    own.screen.gap()
    if status:
        own.screen.line(f"{user} was not changed. The same command continues when {app} can start.")
    return status
