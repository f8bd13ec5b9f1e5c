"""Check Prometheus and Alertmanager, and list firing alerts."""

from __future__ import annotations

import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import Any

from bootstrap.base.events import amount
from bootstrap.health.model import Health, View
from bootstrap.health.net import Answer, UnansweredError, first, gather, get
from bootstrap.topology import component_settings
from bootstrap.topology.model import Cluster, Node

ROLE = "alerts"
SECRET = "prometheus-operator"  # noqa: S105 - its name
_SERVICES = ("prometheus", "alertmanager")  # names of ports and of units
_LATE = "does not answer in time"
_OPERATION = "utopia_operation_running == 1"


def check(view: View) -> list[Health]:
    """Return the services of each node, then a row for every alert that fires on any of them.

    A critical alert is a problem: it knows things that no query of a service shows, such as a full disk.
    """
    nodes = view.cluster.with_role(ROLE)
    jobs: dict[tuple[str, str], Callable[[], list[Health] | str]] = {}
    for node in nodes:
        jobs |= {(node.name, name): partial(_ready, view, name, node) for name in _SERVICES}
        jobs[node.name, ""] = partial(_firing_or_why, view, node)
    answers = {key: _LATE if found is None else found for key, found in gather(jobs, view.seconds + 0.2).items()}
    rows: list[Health] = []
    alerts: dict[tuple[str, str], list[Health]] = {}
    for node in nodes:
        firing = answers[node.name, ""]
        if wrong := [(name, why) for name in _SERVICES if (why := answers[node.name, name])]:
            rows += [
                Health(ROLE, node.name, "failed", f"{name} {why}", view.journal(node.name, name)) for name, why in wrong
            ]
        elif isinstance(firing, str):
            text = f"its alerts are unknown: prometheus {firing}"
            rows.append(Health(ROLE, node.name, "degraded", text, view.journal(node.name, "prometheus")))
        else:
            rows.append(Health(ROLE, node.name, "ok", f"collects metrics; {amount(len(firing), 'firing alert')}"))
        # Both servers have an alert, with slightly different numbers in its text.
        alerts = _by_name([] if isinstance(firing, str) else firing) | alerts
    return [*rows, *(row for same in alerts.values() for row in same)]


def _by_name(firing: list[Health]) -> dict[tuple[str, str], list[Health]]:
    found: dict[tuple[str, str], list[Health]] = {}
    for row in firing:
        found.setdefault((row.detail.partition(" ")[0], row.node), []).append(row)
    return found


def present(view: View) -> bool:
    """Return whether this environment has a Prometheus server and we have its login."""
    return bool(view.cluster.with_role(ROLE)) and SECRET in view.logins


def have_receiver(cluster: Cluster) -> bool:
    """Return whether any route of Alertmanager leads to a receiver that sends something."""
    if not cluster.with_role(ROLE):
        return False
    config = component_settings.of(cluster, "alertmanager")["config"]
    routed = set(_receivers(config.get("route") or {}))
    used = (each for each in config.get("receivers") or () if each.get("name") in routed)
    return any(value for each in used for key, value in each.items() if key.endswith("_configs"))


def _receivers(route: Mapping[str, Any]) -> Iterator[str]:
    yield route.get("receiver", "")
    for child in route.get("routes") or ():
        yield from _receivers(child)


def query(view: View, expression: str, *, label: str = "node", seconds: float) -> Mapping[str, float]:
    """Return the value by `label` of an instant query. Raise UnansweredError."""
    path = f"/api/v1/query?query={urllib.parse.quote(expression)}"
    found = _get(view, "prometheus", path, seconds).json()["data"]["result"]
    return {row["metric"].get(label, ""): float(row["value"][1]) for row in found}


def _firing_or_why(view: View, node: Node) -> list[Health] | str:
    try:
        return _firing(view, node)
    except UnansweredError as error:
        return str(error)


def _firing(view: View, node: Node | None = None) -> list[Health]:
    found = _get(view, "prometheus", "/api/v1/alerts", view.seconds, node).json()["data"]["alerts"]
    found = [alert for alert in found if alert["labels"].get("utopia") != "heartbeat"]  # it always fires
    firing = [alert for alert in found if alert["state"] == "firing"]
    operating = any(map(_is_routine, firing)) and bool(query(view, _OPERATION, seconds=view.seconds))
    return [_row(alert, outdated=operating and _is_routine(alert)) for alert in firing]


def _is_routine(alert: Mapping[str, Any]) -> bool:
    return "routine" in alert["annotations"]


def _row(alert: Mapping[str, Any], *, outdated: bool) -> Health:
    """Return the finding. An alert outlasts its repair by up to a minute, while the other checks see the present."""
    labels, texts = alert["labels"], alert["annotations"]
    advice = "an operation runs or has just ended, so this may be over" if outdated else texts["runbook"]
    detail = f"{labels['alertname']} ({labels['severity']}): {texts['summary']}; {advice}"
    return Health(
        ROLE, labels.get("node", ""), "firing", detail, severity="warning" if outdated else labels["severity"]
    )


def _ready(view: View, name: str, node: Node | None = None) -> str:
    try:
        _get(view, name, "/-/ready", view.seconds / 2, node)
    except UnansweredError as error:
        return str(error)
    return ""


def _get(view: View, service: str, path: str, seconds: float, node: Node | None = None) -> Answer:
    """Return the answer of a node, or the first one of any. Raise UnansweredError."""
    if not present(view) or not view.ca.exists():
        raise UnansweredError("has no login yet: this environment is not set up")
    port, login = view.cluster.port(ROLE, service), view.logins[SECRET]

    def ask(server: Node) -> Answer:
        answer = get(str(server.address), port, path, login=login, ca=view.ca, seconds=seconds)
        if answer.status != 200:
            raise UnansweredError(f"answers {answer.status}")
        return answer

    return first([partial(ask, each) for each in ([node] if node else view.cluster.with_role(ROLE))])
