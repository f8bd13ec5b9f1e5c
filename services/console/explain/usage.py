"""Measure what an application did in the last 5 minutes: requests, CPU and memory."""

from __future__ import annotations

import asyncio

from services.console.errors import AwayError
from services.console.explain import memory_kills, traffic
from services.console.phrases import duration
from services.console.platform import metrics
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.records import specs
from utopia_lib.model.definition import Application

# One rate over 5 minutes would count the time before the start. The share of memory exists only while instances run.
_CPU = (
    "avg_over_time((sum by (app) "
    "(irate(utopia_app_cpu_seconds_total{only}[150s]) and utopia_app_memory_share{only}))[5m:15s])"
)
# Each start is a series with its time. `increase` of a counter would miss the first start on each host, and estimate.
_STARTS = (
    'count(max by (task) (max_over_time(utopia_app_start_seconds{{app="{app}"}}[{seconds}s])) > time() - {seconds})'
)
_MEMORY = 'max(utopia_app_memory_share{{app="{app}"}})'


async def measure(console: Console, app: App, settings: Application | None = None) -> dict[str, str] | None:
    """Return texts for people by name, or None if nothing is known."""
    settings = settings or specs.unrecorded(app).application
    requests, cpu, memory, killed = await asyncio.gather(
        traffic.of_app(console, app.id),
        metrics.value(console, _CPU.format(only=f'{{app="{app.id}"}}')),
        metrics.value(console, _MEMORY.format(app=app.id)),
        memory_kills.recent(console, app),
    )
    texts = {}
    if requests is not None:
        texts["requests"] = requests
    if cpu is not None:
        used, limit = round(cpu, 2), round(cpu_limit(app, settings), 3)
        texts["cpu"] = f"{used} of {limit} cores" if settings.cpu_capped else f"{used} cores (no limit)"
    if memory is not None:
        texts["memory"] = f"{memory:.0%} of the limit (highest instance)"
    if killed is not None:
        kill = f"{memory_kills.CAUSE} {duration(killed)} ago"
        texts["memory"] = "; ".join(filter(None, (texts.get("memory"), kill)))
    return texts or None


async def cores(console: Console) -> dict[str, float]:
    """Return the cores that each TEAM/NAME uses, as far as they are known."""
    try:
        found = await metrics.by_label(console, _CPU.format(only=""), "app")
    except AwayError:
        return {}
    return {app[1:]: round(value, 3) for app, value in found.items()}


def cpu_limit(app: App, settings: Application) -> float:
    """Return the cores of all instances together."""
    return settings.cpu * app.wanted


async def starts(console: Console, app_id: str, seconds: float) -> int:
    """Return how many instances are known to have started in the last `seconds`."""
    return round(await metrics.value(console, _STARTS.format(app=app_id, seconds=max(1, round(seconds)))) or 0)
