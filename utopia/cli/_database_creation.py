"""Deploy the databases that a plan needs first."""

from __future__ import annotations

import time

from utopia.cli import _database_image
from utopia.cli._deployment import ASK_SECONDS, OUTDATED, Deployment, Json, waited
from utopia.errors import Exit, UtopiaError

_DATABASE_SECONDS = 900.0  # for which a deployment waits for that of its database by another client


def provide(user: Deployment, due: Json) -> int:
    """Deploy a database that the plan needs, or wait for the client that does. Return the exit status."""
    app, request = due["app"], due["request"]
    own = Deployment(screen=user.screen, console=user.console, app=app, timeout=user.timeout)
    user.screen.gap()
    if due["running"]:
        user.screen.line(f"Waiting for the deployment of {app}.")
        own.wait_for_end(deadline := time.monotonic() + (user.wait or _DATABASE_SECONDS))
        if time.monotonic() > deadline:
            raise waited(f"the database {app} is not ready")
        time.sleep(ASK_SECONDS)  # its lock outlasts its last event
        return Exit.OK
    if build := due["build"]:
        image = _database_image.pushed(user.screen, user.console, app.split("/")[0], build["engine"], build["tag"])
        request = {**request, "image": image}
    user.screen.line(f"Deploying the database {app}.")
    try:
        started = own.started(request)
    except UtopiaError as error:
        if error.more.get("running") or OUTDATED in error.what:  # the next plan waits for the other client
            return Exit.OK
        user.screen.file = f"the settings of {app}"
        raise
    with user.screen.about(user.screen.file, app):
        status = own.followed(started)
    user.screen.gap()
    if status:
        user.screen.line(f"{user.app} was not changed. The same command continues when {app} can start.")
    return status
