"""Report the last run of `bootstrap upgrade --scheduled`, which leaves its record on the admin node."""

from __future__ import annotations

import json
from pathlib import Path

from services.exporter.metrics import Metrics


async def collect(metrics: Metrics, path: str) -> None:
    """Read the record. Before the first run there are no metrics."""
    try:
        record = json.loads(Path(path).read_bytes())
        started, unfinished, left = float(record["started"]), float(record["unfinished"]), list(record["left"])
    except FileNotFoundError:
        return
    except (ValueError, KeyError, TypeError):  # the next run names the damage
        started, unfinished, left = Path(path).stat().st_mtime, 1.0, []
    metrics.gauge("utopia_upgrade_started_seconds", "When the last scheduled upgrade started", started)
    metrics.gauge("utopia_upgrade_unfinished", "1 while that upgrade runs, and after it has stopped early", unfinished)
    for node in left:
        metrics.gauge("utopia_upgrade_left", "1 for a node that it could not update", 1, {"left": str(node)})
