"""Report the counters of this node's log shipper, also while the index is down."""

from __future__ import annotations

import json
from pathlib import Path

from services.exporter.metrics import Metrics
from services.exporter.program import output

_CANARY = Path("/run/log-canary/counters.json")
_GAUGES = {"waiting": "Lines that wait to be shipped (chunks of them, with Fluentd)"}
_FULL = "Share of the buffer that is taken, if the shipper reports it"
_TOTALS = {"lost": "Lines for which there was no room", "refused": "Lines that the index rejected"}


async def collect(metrics: Metrics, program: str) -> None:
    """Run `program`, which prints the counters as one line of JSON. Raise OSError, ValueError or KeyError."""
    counters = json.loads(await output(program))
    counters["waiting"] += _of_canary(metrics)
    for name, text in _GAUGES.items():
        metrics.gauge(f"utopia_log_lines_{name}", text, float(counters[name]))
    if "full" in counters:
        metrics.gauge("utopia_log_buffer_full_share", _FULL, float(counters["full"]))
    for name, text in _TOTALS.items():
        metrics.counter(f"utopia_log_lines_{name}_total", text, float(counters[name]))


def _of_canary(metrics: Metrics) -> int:
    """Add what the log canary counts outside the shipper. Return the waiting lines of the access log."""
    try:
        found = json.loads(_CANARY.read_bytes())
    except FileNotFoundError:  # it has not started yet; the alert NoCanary covers that
        return 0
    for log, lines in found["dropped"].items():
        metrics.counter("utopia_log_lines_dropped_total", "Lines lost outside the shipper", lines, {"log": log})
    metrics.gauge("utopia_log_unread_bytes", "Logs of containers that the shipper has not read", found["unread_bytes"])
    metrics.counter("utopia_access_log_sent_total", "Lines of the access log that were delivered", found["sent"])
    metrics.gauge("utopia_access_log_stuck", "1 if the access log has not moved for 3 minutes", int(found["stuck"]))
    return int(found["waiting"])
