"""Report whether `bootstrap` is changing the environment. Only the admin node, which has the lock, knows it."""

from __future__ import annotations

import time
from pathlib import Path

from services.exporter.metrics import Metrics

# The holder touches the file every 5 s. Prometheus needs three of its intervals to forget a target that was removed.
_SECONDS = 60.0
_ACTIVE_SECONDS = 20.0  # the alert about a lost host waits no longer than it must


async def collect(metrics: Metrics, beat: str) -> None:
    """Read the time of the file `beat`. So a run that was killed also ends here."""
    try:
        age = time.time() - Path(beat).stat().st_mtime
    except FileNotFoundError:
        age = float("inf")
    text = "1 while a run holds the environment's lock on this node, and for a minute afterwards"
    metrics.gauge("utopia_operation_running", text, float(abs(age) < _SECONDS))
    metrics.gauge("utopia_operation_active", "The same, with 20 s for the minute", float(abs(age) < _ACTIVE_SECONDS))
