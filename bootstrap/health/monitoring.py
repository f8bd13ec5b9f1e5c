"""Check the exporters: one query to Prometheus, or the port of every node."""

from __future__ import annotations

from bootstrap.health import alerts
from bootstrap.health.model import Health, View
from bootstrap.health.net import UnansweredError, open_ports
from bootstrap.topology.scraping import SCRAPE_SECRET

ROLE = "monitoring"


def check(view: View) -> list[Health]:
    """Check every node with the role."""
    nodes = view.cluster.with_role(ROLE)
    if SCRAPE_SECRET not in view.cluster.roles[ROLE].secrets:  # the provider sends its metrics elsewhere
        why = f"{view.unit(ROLE)} sends its metrics elsewhere: bootstrap verify checks that they are accepted"
        return [Health(ROLE, node.name, "unasked", why) for node in nodes]
    try:
        up = alerts.query(view, 'up{job="utopia"}', seconds=view.seconds / 2) if alerts.present(view) else {}
    except UnansweredError:
        up = {}
    for name, answers in up.items():
        view.witness("Prometheus", [name], has_them=bool(answers))
    silent = [node for node in nodes if up.get(node.name) != 1]
    port = view.cluster.port(ROLE, "exporter")
    found = open_ports([(str(node.address), port) for node in silent], seconds=view.seconds / 2)
    rows = []
    for node in nodes:
        why = found.get((str(node.address), port), "")
        unit = view.journal(node.name, view.unit(ROLE))
        rows.append(
            Health(ROLE, node.name, "failed", f"the exporter {why}", unit)
            if why
            else Health(ROLE, node.name, "ok", "publishes metrics")
        )
    return rows
