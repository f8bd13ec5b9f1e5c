"""Check the services whose row has `site` or `health`: each node answers whether it can serve."""

from __future__ import annotations

from functools import partial

from bootstrap.health.model import Check, Health, View
from bootstrap.health.net import UnansweredError, gather, get
from bootstrap.topology.model import Node, Page


def check_of(role: str) -> Check:
    """Return the check of such a role."""
    return partial(_check, role)


def _check(role: str, view: View) -> list[Health]:
    nodes, page = view.cluster.with_role(role), view.cluster.roles[role].ready_page
    if page is None:
        raise ValueError(f"role {role} has no site in the role table")
    reasons = gather({node.name: partial(_reason, view, node, page) for node in nodes}, view.seconds + 0.2)
    return [_health(view, role, node.name, reasons[node.name]) for node in nodes]


def _health(view: View, role: str, node: str, reason: str | None) -> Health:
    if reason == "":
        return Health(role, node, "ok", "answers over TLS")
    unit = view.unit(role)
    return Health(role, node, "failed", f"{unit} {reason or 'does not answer in time'}", view.journal(node, unit))


def _reason(view: View, node: Node, page: Page) -> str:
    """Return why the node cannot serve, or ""."""
    try:
        answer = get(str(node.address), page.port, page.path, ca=view.ca, seconds=view.seconds)
    except UnansweredError as error:
        return str(error)
    if answer.status == 200:
        return ""
    own = answer.body[:200].decode(errors="replace").partition("\n")[0].strip()  # it may name another service
    return f"answers {answer.status} to {page.path}" + (f": {own}" if own else "")
