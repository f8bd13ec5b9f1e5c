"""Build the images of the databases that a plan needs. With a console of 0.4.0, also deploy them."""

from __future__ import annotations

import time
from typing import Any, Protocol

from utopia.base.errors import Exit, UtopiaError
from utopia.cli.deploy.busy import ASK_SECONDS, waited
from utopia.client.console import answers
from utopia.client.console.client import Console, app_path
from utopia.client.screen.output import Screen
from utopia.model.names import PREVIEW_IMAGES

Json = dict[str, Any]

_DATABASE_SECONDS = 900.0  # for which a deployment waits for that of its database by another client


class _Deployment(Protocol):
    screen: Screen
    console: Console

    def started(self, request: Json) -> Json: ...
    def followed(self, started: Json) -> int: ...
    def wait_for_end(self, deadline: float) -> None: ...


def build(screen: Screen, console: Console, databases: list[Json]) -> dict[str, str]:
    """Push each missing image once, and put it into the request of its database. Return the images by database."""
    from utopia.cli.database import image

    images, pushed = {}, {}
    for due in databases:
        if due["build"] and not due["running"]:
            folder = due["app"].split("/")[0] + (f"/{PREVIEW_IMAGES}" if "preview" in due["request"] else "")
            if (key := (folder, due["build"]["engine"], due["build"]["tag"])) not in pushed:
                pushed[key] = image.pushed(screen, console, *key)
            images[due["app"]] = due["request"]["image"] = pushed[key]
            due["build"] = None
    return images


def _has_changed(console: Console, due: Json) -> bool:
    plan = console.post(app_path(due["app"], "plan"), {**due["request"], "base": None})
    return bool(plan["base"] != due["request"]["base"])


def provide(own: _Deployment, due: Json, user: str, wait: float) -> int:
    """Deploy a database that the plan of `user` needs, or wait for the client that does. Return the exit status."""
    app, request = due["app"], due["request"]
    own.screen.gap()
    if due["running"]:
        own.screen.line(f"Waiting for the deployment of {app}.")
        own.wait_for_end(deadline := time.monotonic() + (wait or _DATABASE_SECONDS))
        if time.monotonic() > deadline:
            raise waited(f"the database {app} is not ready")
        time.sleep(ASK_SECONDS)  # its lock outlasts its last event
        return Exit.OK
    build(own.screen, own.console, [due])
    own.screen.line(f"Deploying the database {app}.")
    try:
        started = own.started(request)
    except UtopiaError as error:
        if error.more.get("running") or (answers.is_late(error) and _has_changed(own.console, due)):
            return Exit.OK  # the next plan waits for the other client
        own.screen.file = f"the settings of {app}"
        raise
    with own.screen.about(own.screen.file, app):
        status = own.followed(started)
    own.screen.gap()
    if status:
        own.screen.line(f"{user} was not changed. The same command continues when {app} can start.")
    return status
