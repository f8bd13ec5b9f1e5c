"""Report whether `bootstrap` is changing the environment. The admin node, which has the lock, knows it."""

from __future__ import annotations

import time
from pathlib import Path

from services.exporter.metrics import Metrics

# The holder touches the file every 5 s. Prometheus needs three of its intervals to forget a target that was removed.
_SECONDS = 60.0
_ACTIVE_SECONDS = 20.0  # the alert about a lost host waits no longer than it must
_REBOOT_SECONDS = 600.0


async def collect(metrics: Metrics, beat: str) -> None:
    """Read the time of the file `beat`. So a run that was killed also ends here."""
    age = _age(beat)
    text = "1 while a run holds the environment's lock on this node, and for a minute afterwards"
    metrics.gauge("utopia_operation_running", text, float(age < _SECONDS))
    is_active = age < _ACTIVE_SECONDS or _age(f"{beat}.reboot") < _REBOOT_SECONDS
    text = "The same, with 20 s for the minute. On a node with alerts, also 1 while a run reboots the admin node"
    metrics.gauge("utopia_operation_active", text, float(is_active))


def _age(file: str) -> float:
    try:
        return abs(time.time() - Path(file).stat().st_mtime)
    except FileNotFoundError:
        return float("inf")
