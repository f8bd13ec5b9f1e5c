"""Lay out graphs. Pure.

Places are percent of the plot, from its top left corner. So a graph fits each width, and its text keeps its size.
"""

from __future__ import annotations

import math
import time
from collections.abc import Sequence
from itertools import pairwise
from operator import itemgetter
from typing import NamedTuple

from services.console.explain.autoscaling import Scaling
from services.console.explain.queries import mean_seconds
from services.console.explain.trends import FAILED, MEMORY, REQUESTS, RESPONSE_TIME, WEEK, Curve, Past, Window
from services.console.phrases import duration
from services.console.platform.metrics import Sample

_TOPS = (1, 2, 3, 4, 5, 6, 8, 10)  # of an axis, times a power of ten. Their halves are round too
_VALUE = itemgetter(1, 0)  # of a point. The later one of two equal values counts as the highest
_DIGIT = 3.5  # the width of one, in the number of a release


class Tick(NamedTuple):
    """A label of an axis."""

    place: float
    text: str


class Mark(NamedTuple):
    """A release. Its number is left out where that of a newer one needs the room."""

    place: float
    release: int
    labelled: bool
    text: str


class Dot(NamedTuple):
    """A change of the number of instances."""

    x: float
    y: float
    text: str


class Shape(NamedTuple):
    """Two paths of SVG: a line, and the area below it."""

    line: str
    area: str


class Chart(NamedTuple):
    """One graph. `values`: the left side of each step, with its time and value."""

    key: str
    name: str
    latest: str  # empty if the newest step has no value
    summary: str
    shape: Shape
    ticks: list[Tick]
    limit: float | None
    values: list[Tick]
    dots: Sequence[Dot] = ()


class Graphs(NamedTuple):
    """The graphs of an application, and what they have in common. `step`: the width of one. `mean`: its time."""

    charts: list[Chart]
    ticks: list[Tick]
    marks: list[Mark]
    step: float
    mean: str


class Spark(NamedTuple):
    """A small graph without axes."""

    key: str
    shape: Shape
    failed: str  # a path
    text: str


def graphs(past: Past) -> Graphs:
    """Return a graph for each trend, and for each process with `autoscale`."""
    window = past.window
    step = round(100 * window.period.step / window.period.seconds, 2)
    mean = duration(mean_seconds(window.period.step))
    charts = [_chart(window, trend) for trend in past.trends]
    charts += [_instances(window, each) for each in past.scalings]
    return Graphs(charts, _times(window), _marks(past), step, mean)


def spark(window: Window, trend: Curve, failed: Sequence[Sample]) -> Spark:
    """Return a small graph. `failed` has the same scale."""
    highest = max(trend.points, key=_VALUE)[1]
    top = max(highest, trend.metric.least)
    failures = [(at, value) for at, value in failed if value]
    text = f"{'' if trend.metric == REQUESTS else 'CPU '}at most {_text(trend, highest)}"
    lines = _shape(window, failures, top).line
    return Spark(trend.metric.key, _shape(window, trend.points, top), lines, text + (", some failed" if lines else ""))


def number(value: float) -> str:
    """Return a value with about three digits: 0.02, 12.5, 480, 12k."""
    if value >= 1_000_000:
        return f"{number(value / 1_000_000)}M"
    if value >= 10_000:
        return f"{number(value / 1000)}k"
    if 0 < value < 0.005:
        return "<0.01"
    return f"{round(value, 2 if value < 1 else 1 if value < 100 else 0):,g}"


def axis_top(value: float) -> float:
    """Return the first round number that is not below a positive value."""
    power: float = 10.0 ** math.floor(math.log10(value))
    return next(each * power for each in _TOPS if each * power >= value * (1 - 1e-9))


def _chart(window: Window, trend: Curve) -> Chart:
    metric, points, step = trend.metric, trend.points, window.period.step
    peak = max(points, key=_VALUE, default=None)
    top = axis_top(max(metric.least, trend.limit, peak[1] if peak else 0))
    return Chart(
        key=metric.key,
        name=metric.name,
        latest=_text(trend, points[-1][1]) if points and points[-1][0] > window.end - step else "",
        summary=_summary(window, trend, peak),
        shape=_shape(window, points, top),
        ticks=[Tick(100 - share, number(top * share / 100)) for share in (0, 50, 100)],
        limit=_y(trend.limit, top) if trend.limit else None,
        values=[Tick(_x(window, at - step), f"{_when(window, at)}: {_text(trend, value)}") for at, value in points],
    )


def _instances(window: Window, scaling: Scaling) -> Chart:
    """Return the number of instances as stairs, with a dot for each change. Before the first one, it is unknown."""
    process, inside = scaling.process, [each for each in scaling.steps if each.at >= window.start]
    earlier = [each.after for each in scaling.steps if each.at < window.start][-1:]
    top = 2 * math.ceil(max([process.rule.max, *earlier, *(each.after for each in inside)]) / 2)
    dots = [
        Dot(min(100.0, _x(window, each.at)), _y(each.after, top), f"{_when(window, each.at)}, {each.text}")
        for each in inside
    ]
    corners = [*(Dot(0.0, _y(each, top), "") for each in earlier), *dots]
    shape = Shape("", "")
    if corners:
        line = f"M{corners[0].x},{corners[0].y}" + "".join(f"H{x}V{y}" for x, y, _ in corners[1:]) + "H100"
        shape = Shape(line, f"{line}V100H{corners[0].x}Z")
    return Chart(
        key=f"instances-{process.name}",
        name=f"Instances of {process.name}",
        latest=str(process.app.wanted),
        summary=f"at {dots[-1].text}" if dots else "no change",
        shape=shape,
        ticks=[Tick(100 - share, number(top * share / 100)) for share in (0, 50, 100)],
        limit=_y(process.rule.max, top),
        values=[],
        dots=dots,
    )


def _summary(window: Window, trend: Curve, peak: Sample | None) -> str:
    """Return what a graph says, also for those who cannot see it."""
    if peak is None:
        return "no request was measured" if trend.metric == RESPONSE_TIME else "nothing was measured"
    at, value = peak
    if not value and trend.metric in (REQUESTS, FAILED):
        return "none"
    limit = " of the limit" if trend.metric == MEMORY else f" of {number(trend.limit)}" if trend.limit else ""
    return f"at most {_text(trend, value)}{limit}, at {_when(window, at)}"


def _shape(window: Window, points: Sequence[Sample], top: float) -> Shape:
    """Return lines through the middles of the steps. They end where a value is missing."""
    step = window.period.step
    gaps = [index for index, (one, other) in enumerate(pairwise(points), 1) if other[0] - one[0] > 1.5 * step]
    runs = [points[first:last] for first, last in pairwise([0, *gaps, len(points)]) if first < last]
    line = area = ""
    scale, middle = 100 / window.period.seconds, window.start + step / 2
    for run in runs:
        (begin, first), (end, last) = run[0], run[-1]
        left, right = _x(window, begin - step), _x(window, end)
        inner = " ".join([f"{(at - middle) * scale:.1f},{100 - 100 * value / top:.1f}" for at, value in run])
        path = f"M{left},{_y(first, top)} {inner} {right},{_y(last, top)}"
        line += path
        area += f"{path}V100H{left}Z"
    return Shape(line, area)


def _times(window: Window) -> list[Tick]:
    tick, form = window.period.tick, "%a" if window.period == WEEK else "%H:%M"
    moments = range(-(-window.start // tick) * tick, window.end + 1, tick)
    return [Tick(_x(window, at), time.strftime(form, time.gmtime(at))) for at in moments]


def _marks(past: Past) -> list[Mark]:
    marks, taken = [], math.inf
    for each in past.releases:
        place = min(100.0, _x(past.window, each.at))  # the clocks of two consoles may differ
        if labelled := taken - place >= _DIGIT * len(str(each.release)):
            taken = place
        text = f"release {each.release} by {each.by} at {_when(past.window, each.at)}, {each.result or 'in progress'}"
        marks.append(Mark(place, each.release, labelled, text + (f": {each.why}" if each.why else "")))
    return marks


def _text(trend: Curve, value: float) -> str:
    return number(value) + trend.metric.unit


def _when(window: Window, at: float) -> str:
    return time.strftime("%a %d %H:%M" if window.period == WEEK else "%H:%M", time.gmtime(at))


def _x(window: Window, at: float) -> float:
    return round(100 * (at - window.start) / window.period.seconds, 2)


def _y(value: float, top: float) -> float:
    return round(100 - 100 * value / top, 1)
