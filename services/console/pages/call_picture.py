"""Lay out calls in columns, with each caller left of what it calls. Pure; all lengths are pixels."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from graphlib import CycleError, TopologicalSorter
from itertools import accumulate, pairwise
from statistics import fmean
from typing import NamedTuple

_Call = tuple[str, str]
_LETTER, _PADDING, _GAP, _ROW = 8, 24, 120, 44


class Box(NamedTuple):
    """An application. `x` is its left side, and `y` its middle."""

    name: str
    x: int
    y: int
    width: int


class Picture(NamedTuple):
    """`arrows`: the SVG path and the state of each call."""

    width: int
    height: int
    boxes: list[Box]
    arrows: list[tuple[str, str]]


def draw(states: Mapping[_Call, str]) -> Picture:
    """Return the picture. An arrow that skips a column gets a row of its own there, so it crosses no box."""
    calls = [call for call in states if call[0] != call[1]]
    column = _columns(calls)
    names, ways = list(column), {}
    for call in calls:
        left, right = sorted(call, key=column.__getitem__)
        between = {f"{left} {right} {index}": index for index in range(column[left] + 1, column[right])}
        column |= between
        ways[call] = [left, *between, right]
    row = _rows(column, ways.values())
    count = max(column.values(), default=-1) + 1
    widths = [_PADDING + _LETTER * max(len(name) for name in names if column[name] == index) for index in range(count)]
    lefts = list(accumulate((width + _GAP for width in widths), initial=1))
    boxes = {name: Box(name, lefts[at], row[name] * _ROW + _ROW // 2, widths[at]) for name, at in column.items()}
    arrows = [
        (_path([boxes[name] for name in way], forward=way[0] == call[0], is_mutual=call[::-1] in ways), states[call])
        for call, way in ways.items()
    ]
    height = (max(row.values(), default=0) + 1) * _ROW
    return Picture(lefts[-1] - _GAP + 1, height, [boxes[name] for name in names], arrows)


def _columns(calls: list[_Call]) -> dict[str, int]:
    """Return the column of each application. A call that closes a cycle points to the left."""
    before: dict[str, list[str]] = {name: [] for call in calls for name in call}
    for caller, target in calls:
        before[target].append(caller)
        try:
            TopologicalSorter(before).prepare()
        except CycleError:
            before[target].pop()
    column: dict[str, int] = {}
    for name in TopologicalSorter(before).static_order():
        column[name] = max((column[each] + 1 for each in before[name]), default=0)
    return column


def _rows(column: Mapping[str, int], ways: Iterable[list[str]]) -> dict[str, int]:
    """Put each box as near to the height of its callers as there is space."""
    left, right = defaultdict[str, set[str]](set), defaultdict[str, set[str]](set)
    for one, other in (pair for way in ways for pair in pairwise(way)):
        left[other].add(one)
        right[one].add(other)
    row: dict[str, int] = {}
    for index in sorted(set(column.values())):
        wishes = {name: fmean([row[each] for each in left[name]] or [0]) for name in column if column[name] == index}
        free = 0
        for wish, name in sorted((wish, name) for name, wish in wishes.items()):
            row[name] = max(free, int(wish))
            free = row[name] + (len(right[name]) if index == 0 else 1)
    return row


def _path(boxes: list[Box], *, forward: bool, is_mutual: bool) -> str:
    shift = (-6 if forward else 6) if is_mutual else 0
    points = [(x, box.y + shift) for box in boxes for x in (box.x, box.x + box.width)][1:-1][:: 1 if forward else -1]
    curves = (
        f"C{(x + to_x) // 2},{y} {(x + to_x) // 2},{to_y} {to_x},{to_y}" for (x, y), (to_x, to_y) in pairwise(points)
    )
    return " ".join(["M{},{}".format(*points[0]), *curves])
