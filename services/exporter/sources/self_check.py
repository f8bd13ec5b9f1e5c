"""Report the steps of the node's proof that fail. A result that is too old is the step `proof`."""

from __future__ import annotations

from services.common import self_check
from services.common.settings import address
from services.exporter import client
from services.exporter.metrics import Metrics


async def collect(metrics: Metrics, place: str) -> None:
    """Query the service at `place`, address:port."""
    proof = await self_check.fetch(*address(place), client.SECONDS)
    metrics.gauge("utopia_proof_problems", "Steps of the node's proof that fail", len(proof.problems))
    for step in proof.problems:
        metrics.gauge("utopia_proof_step_failed", "1 for each of them", 1, {"step": step})
