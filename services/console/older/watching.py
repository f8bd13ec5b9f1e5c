"""Keep the functions with which releases up to 0.5.0 watched a release. Each calls today's watch."""

from __future__ import annotations

import time
from collections.abc import Callable

from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records.progress import Failed
from services.console.records.watches import Watch
from services.console.rollout.snapshot import T
from services.console.rollout.watch import evidence
from services.console.rollout.watch.decide import LATE
from services.console.rollout.watch.machine import abandon, begin, carry_out, check
from services.console.rollout.watch.snapshot import Snapshot, Turn

__all__ = ["LATE", "abandon", "begin", "check"]


async def crash(console: Console, watch: Watch, app: App) -> Failed | None:
    """Return the failure if an instance of the release has ended by its own fault."""
    return await _result(console, Snapshot(watch=watch, now=time.time()), lambda turn: evidence.crash(turn, app))


async def requests(console: Console, watch: Watch, now: float) -> evidence.Traffic:
    """Compare the requests since the release is live with those before its deployment."""
    return await _result(console, Snapshot(watch=watch, now=now), evidence.requests)


async def _result(console: Console, snapshot: Snapshot, rule: Callable[[Turn], T]) -> T:
    results: list[T] = []
    await carry_out(console, snapshot, lambda turn: results.append(rule(turn)))
    return results[-1]
