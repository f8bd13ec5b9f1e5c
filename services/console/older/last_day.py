"""Memory and CPU of the last 24 hours, and their bars, in the types of 0.2.0."""

from __future__ import annotations

import time
from dataclasses import dataclass
from typing import NamedTuple

from services.console.explain import situation, trends
from services.console.explain.usage import cpu_limit
from services.console.platform import metrics
from services.console.platform.context import Console
from services.console.platform.marathon import App

STEP = 1800  # s between two points
HEIGHT = 48  # of the chart, in its own units
WIDTH = 6  # of a bar
BARS = trends.DAY.seconds // STEP


class Point(NamedTuple):
    """A value at a time, in seconds since 1970."""

    at: float
    value: float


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


class Bar(NamedTuple):
    """A bar from the bottom of the chart."""

    x: int
    y: float
    height: float
    at: float
    text: str


async def series(console: Console, query: str, seconds: int, step: int) -> list[Point]:
    """Return the known values of the last `seconds`, one per `step`. Raise AwayError."""
    end = _minute()
    found = await metrics.by_app(console, query, end - seconds + step, end, step)
    return [Point(float(at), value) for at, value in next(iter(found.values()), [])]


async def of_day(console: Console, app: App) -> list[Trend]:
    """Return the metrics that are known, each with at least one point. Raise AwayError."""
    name, window = app.id.strip("/"), trends.Window(trends.DAY._replace(step=STEP), _minute())
    memory, cpu = await trends.read(console, (trends.MEMORY, trends.CPU), [name], window)
    found = (
        Trend("Memory", "%", 1.0, [Point(at, percent / 100) for at, percent in memory.get(name, ())]),
        Trend("CPU", "cores", cpu_limit(app), [Point(*each) for each in cpu.get(name, ())]),
    )
    return [trend for trend in found if trend.points]


async def day(console: Console, name: str) -> list[Trend]:
    """Return the same for TEAM/NAME. Raise ConsoleError."""
    return await of_day(console, await situation.existing(console, name))


def bars(trend: Trend) -> list[Bar]:
    """Return a bar for each point. The newest one is on the right, and moments without a value have none."""
    newest, found = trend.points[-1].at, []
    for at, value in trend.points:
        place, height = BARS - 1 - round((newest - at) / STEP), _height(trend, value)
        found.append(Bar(place * WIDTH, HEIGHT - height, height, at, trend.text(value)))
    return found


def limit(trend: Trend) -> float:
    """Return where the line of the limit is."""
    return HEIGHT - _height(trend, trend.limit)


def _height(trend: Trend, value: float) -> float:
    top = max(trend.limit, trend.highest.value)
    return round(max(1.0, value / top * HEIGHT), 1) if top else 1.0


def _minute() -> int:
    return int(time.time()) // 60 * 60
