"""Derive the canary of a release: the application TEAM/NAME.canary in Marathon, which runs next to the old release."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from utopia_lib.model.definition import labels
from utopia_lib.model.definition.application import Application, Update
from utopia_lib.model.definition.settings import update as of_update

PROCESS = "canary"
SUFFIX = f"--{PROCESS}"  # of the name in the host name for testers
AUTO, MANUAL = of_update.AUTO, of_update.MANUAL
_OF_PARENT = (labels.JOBS, labels.CALLERS, labels.AUTOSCALE)


def id_of(app: str) -> str:
    """Return Marathon's id of the canary of TEAM/NAME."""
    return f"/{app}.{PROCESS}"


def testers_host(name: str, domain: str) -> str:
    """Return the short host name of a canary. Another team may have taken it."""
    return f"{name}{SUFFIX}.{domain}"


def promotion(update: Update) -> str:
    """Return AUTO or MANUAL. Without a share nothing is compared, so by default a person decides."""
    return update.promote or (AUTO if update.canary else MANUAL)


def size(share: int, instances: int) -> int:
    """Return the number of instances for a share of the requests. Blue/green takes all requests at its promotion."""
    return -(-instances * (share or 100) // 100)


def definition(
    app: Application, released: dict[str, Any], domains: Sequence[str], hosts: Sequence[str] = ()
) -> dict[str, Any]:
    """Return the canary for the definition of a release. It has no jobs, and the edges give it its parent's routes.

    `hosts` replace the usual host names for testers.
    """
    share = app.update.canary or 0
    kept = {
        name: value
        for name, value in released["labels"].items()
        if name not in _OF_PARENT and not name.startswith("HAPROXY_")
    }
    own = {
        labels.PROCESS: PROCESS,
        labels.CANARY: str(share),
        labels.CANARY_HOST: " ".join(hosts or [testers_host(app.name, domain) for domain in domains]),
        labels.ROUTES: "",
    }
    container = released["container"]
    # A definition that was read from Marathon has service ports, and no two applications may share one.
    ports = [{key: value for key, value in each.items() if key != "servicePort"} for each in container["portMappings"]]
    return {
        **released,
        "id": id_of(app.id),
        "instances": size(share, app.instances),
        "labels": kept | own,
        "env": {name: value for name, value in released["env"].items() if name != "BAMBOO_TCP_PORT"},
        "container": {**container, "portMappings": ports},
    }
