"""Find out whether the operator has left no agent for the sample application."""

from __future__ import annotations

from bootstrap.health import mesos
from bootstrap.smoke.marathon import Marathon
from bootstrap.topology.model import Cluster


def cover_all_agents(marathon: Marathon, cluster: Cluster) -> bool:
    """Return whether every agent is drained, as for a new address of the only host. Raise NotReadyError."""
    found = marathon.ask("GET", "/v2/drains") or {"drains": []}  # the original Marathon has none
    return {each["host"] for each in found["drains"]} >= {node.name for node in cluster.with_role(mesos.AGENT)}
