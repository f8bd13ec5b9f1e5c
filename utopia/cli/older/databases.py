"""Deploy the databases of an application for a console of 0.4.0, which has no sets."""

from __future__ import annotations

import time
from typing import Any, Protocol

from utopia.base.errors import Exit, UtopiaError
from utopia.cli.database import creation
from utopia.cli.deploy.busy import ASK_SECONDS, waited
from utopia.client.console import answers
from utopia.client.console.client import Console, app_path
from utopia.client.screen.output import Screen

Json = dict[str, Any]

_DATABASE_SECONDS = 900.0  # for which a deployment waits for that of its database by another client


class _Deployment(Protocol):
    screen: Screen
    console: Console

    def started(self, request: Json) -> Json: ...
    def followed(self, started: Json) -> int: ...
    def wait_for_end(self, deadline: float) -> None: ...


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
    creation.build(own.screen, own.console, [due])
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
