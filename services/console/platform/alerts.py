"""Read the alerts from Prometheus."""

from __future__ import annotations

from typing import Any

from services.console.errors import AwayError
from services.console.platform.context import Console

Json = dict[str, Any]


async def alerts(console: Console) -> list[Json]:
    """Return the alerts, those that fire first. Raise AwayError, also if the console has no access to Prometheus."""
    metrics = console.metrics
    if metrics is None:
        raise AwayError("Prometheus", "this console has no access to it")
    answer = await console.shared.get("alerts", lambda: metrics.request("GET", "/api/v1/alerts", seconds=2))
    if answer.status != 200 or not isinstance(answer.document, dict):
        raise AwayError(metrics.name, f"it answered with status {answer.status}")
    found = [_alert(each) for each in answer.document["data"]["alerts"]]
    found = [each for each in found if each["labels"].get("utopia") != "heartbeat"]  # it always fires
    return sorted(found, key=lambda alert: (alert["state"] != "firing", alert["since"]))


def _alert(document: Json) -> Json:
    labels, notes = dict(document.get("labels", {})), document.get("annotations", {})
    return {
        "name": labels.pop("alertname", ""),
        "state": document.get("state", ""),
        "severity": labels.pop("severity", ""),
        "text": notes.get("summary") or notes.get("description") or "",
        "labels": labels,
        "since": str(document.get("activeAt", ""))[:19].replace("T", " "),
    }
