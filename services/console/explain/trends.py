"""Read how much memory and CPU an application has used in the last 24 hours."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from services.console.explain.usage import cpu_limit
from services.console.platform import metrics
from services.console.platform.context import Console
from services.console.platform.marathon import App
from services.console.platform.metrics import Point
from utopia.definition import Application

DAY = 86400
STEP = 1800  # s between two points
_MEMORY = 'max(max_over_time(utopia_app_memory_share{{app="{app}"}}[30m]))'
_CPU = 'sum(rate(utopia_app_cpu_seconds_total{{app="{app}"}}[30m]))'


@dataclass(frozen=True, slots=True)
class Trend:
    """A metric at several moments. `limit` has the same unit as the values."""

    name: str
    unit: str  # % or cores
    limit: float
    points: list[Point]

    def text(self, value: float) -> str:
        """Return a value for people: 54%, or 0.9 cores."""
        return f"{value:.0%}" if self.unit == "%" else f"{value:.1f} {self.unit}"

    @property
    def highest(self) -> Point:
        """Return the highest value, the latest one if there are several."""
        return max(self.points, key=lambda point: (point.value, point.at))


async def of_day(console: Console, app: App, settings: Application | None = None) -> list[Trend]:
    """Return the metrics that are known, each with at least one point. Raise AwayError."""
    memory, cpu = await asyncio.gather(
        *(metrics.series(console, query.format(app=app.id), DAY, STEP) for query in (_MEMORY, _CPU))
    )
    found = [Trend("Memory", "%", 1.0, memory), Trend("CPU", "cores", cpu_limit(app, settings), cpu)]
    return [trend for trend in found if trend.points]
