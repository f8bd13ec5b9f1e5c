"""Check the Salt master, its API and the artifact server."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from bootstrap.base import paths
from bootstrap.health import salt_rest
from bootstrap.health.model import Health, View
from bootstrap.health.net import UnansweredError, gather, get, open_ports
from bootstrap.topology import backup
from bootstrap.topology.model import Node, salt_sleeps

ROLE = "admin"
_TLS = {"salt-api": "salt-api", "artifacts": "nginx"}  # port -> unit that serves it over TLS
_PLAIN = {"salt-publish": "salt-master", "salt-return": "salt-master"}


def check(view: View) -> list[Health]:
    """Check that the API and the artifact server answer with a certificate of this environment's CA."""
    return [health for node in view.cluster.with_role(ROLE) for health in _node(view, node)]


def _node(view: View, node: Node) -> list[Health]:
    if not view.ca.exists():
        return [Health(ROLE, node.name, "failed", "this environment has no CA yet: it is not set up", view.converge)]

    def answers(name: str) -> str:
        try:
            get(str(node.address), view.cluster.port(ROLE, name), "/", ca=view.ca, seconds=view.seconds)
        except UnansweredError as error:
            return str(error)
        return ""

    plain = {name: (str(node.address), view.cluster.port(ROLE, name)) for name in _PLAIN}
    jobs: dict[str, Callable[[], str]] = {name: partial(answers, name) for name in _TLS}
    jobs[""] = partial(_ports, plain, view.seconds)
    rests = salt_rest.of(view, node.name) if salt_sleeps(len(view.cluster.nodes)) else False
    if rests is None and jobs[""]() and not answers("artifacts"):
        return [Health(ROLE, node.name, "unasked", "artifacts over TLS; Salt does not run, and may be asleep")]
    asked = {"artifacts": jobs["artifacts"]} if rests else jobs  # a request to the API would wake Salt
    reached = dict.fromkeys(jobs, "") | gather(asked, view.seconds + 0.2)
    wrong = [(unit, reached[name]) for name, unit in _TLS.items() if reached[name] != ""]
    wrong += [("salt-master", reached[""])] if reached[""] != "" else []
    if not wrong:
        fine = "artifacts over TLS; Salt sleeps until it is needed" if rests else "Salt API and artifacts over TLS"
        return [Health(ROLE, node.name, "ok", fine)]
    found = [
        Health(ROLE, node.name, "failed", f"{unit} {why or 'does not answer in time'}", view.journal(node.name, unit))
        for unit, why in wrong
    ]
    # Silence may be the network's. Only a machine that answers, and runs none of them, may be a new one.
    if sum("refuses connections" in (why or "") for _, why in wrong) == len(jobs) and view.cluster.with_role(
        backup.ROLE
    ):
        step = f"if {node.name} has lost its disk, restore a backup instead: {paths.doc('operate/backup.md')}"
        found[0] = replace(found[0], next_step=step)
    return found


def _ports(targets: dict[str, tuple[str, int]], seconds: float) -> str:
    found = open_ports(targets.values(), seconds=seconds)
    return "; ".join(f"port {name} {found[target]}" for name, target in targets.items() if found[target])
