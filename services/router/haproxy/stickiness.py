"""Derive the map entries with which HAProxy keeps visitors on their tasks. Pure.

Each edge has its own slots for the same tasks. So cookies and the choice for new visitors depend only on ids of tasks.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from functools import lru_cache

from services.router.haproxy.model import Shape

BUCKETS = 256  # of visitors. Each leads to one task


def entries(section: str, shape: Shape, slots: Mapping[str, str]) -> dict[str, str]:
    """Return the entries of `apps.map` for a section. `slots`: by the tasks that serve."""
    found = {}
    for task, slot in slots.items():
        token = "s" + hashlib.sha256(task.encode()).hexdigest()[:16]
        found[f"slot:{section}:{token}"], found[f"token:{section}:{slot}"] = slot, token
    if shape.cookie and len(slots) > 1:
        for number, task in enumerate(_buckets(frozenset(slots))):
            found[f"bucket:{section}:{number}"] = slots[task]
    return found


@lru_cache(maxsize=1024)
def _buckets(tasks: frozenset[str]) -> tuple[str, ...]:
    """Return the task of each bucket, by rendezvous hashing: a task that comes or goes moves only its own buckets."""
    ordered = sorted(tasks)
    weights = [memoryview(hashlib.shake_128(task.encode()).digest(4 * BUCKETS)).cast("I") for task in ordered]
    return tuple(ordered[column.index(max(column))] for column in zip(*weights, strict=True))
