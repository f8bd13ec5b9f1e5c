"""Repair Prometheus' store. It has no second copy, so only the damaged parts leave it."""

from __future__ import annotations

from functools import partial

from bootstrap.operations.stores.repair import Repair, Survey, Way, starting, way


def choose(_context: Repair, found: Survey) -> Way | None:
    """Return the next way, or None if Prometheus is intact and serves."""
    for node in found.damaged:
        if found.copies[node].is_rejected:
            loss = "Lost: all metrics. Prometheus rejects its files, and no checksum shows which one is at fault."
            return way(f"sets all files on {node} aside", [node], partial(_empty, node), [loss])
        losses = [f"Lost: {each}." for each in sorted(found.copies[node].facts["losses"])]
        return way(f"sets the damaged files on {node} aside", [node], partial(_mend, node, found), losses)
    return starting(found, found.copies)


def _mend(node: str, found: Survey, context: Repair) -> None:
    context.systemctl("stop", node)
    context.change(node, "mend", found.copies[node].damage)
    context.start(node)


def _empty(node: str, context: Repair) -> None:
    context.systemctl("stop", node)
    context.change(node, "aside")
    context.start(node)
