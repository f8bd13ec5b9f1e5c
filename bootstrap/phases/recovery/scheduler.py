"""Call the scheduler about a lost or restored store. Requests raise NotReadyError if none leads."""

from __future__ import annotations

from collections.abc import Sequence

from bootstrap.health import marathon, recovery
from bootstrap.health.recovery import Recovery
from bootstrap.health.tls import ca_of
from bootstrap.phases import Context
from bootstrap.phases.node import members
from bootstrap.smoke.marathon import Marathon


def read(context: Context) -> Recovery:
    """Return the state of the store. Marathon and older releases take every store for whole."""
    found = _api(context).ask("GET", recovery.PATH)
    return Recovery.of(found) if found else Recovery()


def start_anew(context: Context) -> None:
    """Give the lost data up. The running tasks count as newer ones from now on."""
    _api(context).ask("POST", recovery.PATH, {"anew": True})


def end(context: Context, tasks: Sequence[str]) -> None:
    """Stop tasks gently."""
    if tasks:
        _api(context).ask("POST", "/v2/tasks/delete", {"ids": list(tasks)})


def _api(context: Context) -> Marathon:
    cluster = context.cluster
    scheme, port = cluster.scheme(marathon.ROLE, "http"), cluster.port(marathon.ROLE, "http")
    urls = [f"{scheme}://{node.address}:{port}" for node in members.living_first(context, marathon.ROLE)]
    return Marathon(urls, members.operator(context, marathon.SECRET), ca_of(cluster, marathon.ROLE, "http"))
