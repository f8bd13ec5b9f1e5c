"""Find out when each host last reached the Mesos master. Prometheus knows it also for hosts that Mesos has lost."""

from __future__ import annotations

from services.console.platform import metrics
from services.console.platform.context import Console

QUERY = "max by (node) (max_over_time(timestamp(mesos_slave_registered == 1)[6h:1m]))"


async def last(console: Console) -> dict[str, float]:
    """Return the time in seconds since 1970 by host, for the last six hours. Raise AwayError."""
    return await metrics.by_label(console, QUERY, "node")
