"""Conduct the restore into a new database for a console of 0.5.0, whose sets cannot restore."""

from __future__ import annotations

import time
from http import HTTPStatus
from typing import Any

from utopia.base.errors import Exit, UtopiaError
from utopia.cli.deploy.busy import ASK_SECONDS
from utopia.cli.deploy.deployment import Deployment
from utopia.client.console import answers
from utopia.client.console.client import app_path

Json = dict[str, Any]


def is_rejected(error: UtopiaError) -> bool:
    """Return whether the console knows no such set. The request in it is valid, because it has a plan."""
    return error.http == HTTPStatus.BAD_REQUEST or answers.is_unknown_route(error)


def is_abandoned(state: Json) -> bool:
    """Return whether the set has ended as it does when 0.5.0 leads during an upgrade.

    A host that does not answer ends it in the same way. That restore is then tried once more, with all its checks.
    """
    restore = state["members"][-1]
    is_refused = restore["result"] == "failed" and not restore["started"]
    return bool(is_refused and state["end"]["status"] == Exit.UNREACHABLE)


def conduct(new: Deployment, request: Json) -> int:
    """Deploy the database without an instance unless it exists, and restore into it. Return the exit status."""
    path = app_path(new.app, "plan")
    if (plan := new.console.post(path, request)).get("databases"):
        first = new.started(plan["databases"][0]["request"])
        while (plan := new.console.post(path, request))["running"]:
            time.sleep(ASK_SECONDS)
        if plan.get("databases") and (status := new.followed(first)):  # only its failure is of interest
            return status
    return new.start({**request, "base": plan["base"]})
