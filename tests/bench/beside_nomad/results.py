"""Collect the figures, and compare their medians with the goals."""

from __future__ import annotations

from statistics import median
from typing import NamedTuple


class Row(NamedTuple):
    """`goal` is the highest ratio of Utopia to Nomad. `detail` names a figure below the row of its title."""

    title: str
    goal: float | None = None
    detail: str = ""

    def part(self, detail: str) -> Row:
        """Return a row below this one."""
        return Row(self.title, None, detail)


class Results:
    """The figures of all rounds, and the timelines of the last."""

    def __init__(self) -> None:
        self._figures: dict[Row, dict[str, list[float]]] = {}
        self.timelines: dict[str, list[str]] = {}
        self.requests = 0
        self.failures: list[str] = []

    def note(self, row: Row, tool: str, value: float) -> None:
        """Add a figure."""
        self._figures.setdefault(row, {"utopia": [], "nomad": []})[tool].append(value)
        if not row.detail:
            print(f"  {tool:7}{value:7.2f}  {row.title}", flush=True)

    def passed(self) -> bool:
        """Return whether no request failed, and no goal is missed."""
        return not self.failures and not any(map(self._missed, self._figures))

    def report(self) -> str:
        """Return the timelines and the table."""
        lines = []
        for title, timeline in self.timelines.items():
            lines += ["", f"our last round: {title}", *timeline]
        lines += ["", f"{'medians':50}  utopia   nomad   ratio    goal         each round"]
        for row, sides in self._figures.items():
            figures = [*(median(side) if side else None for side in sides.values()), self._ratio(row), row.goal]
            cells = "".join(" " * 8 if figure is None else f"{figure:8.2f}" for figure in figures)
            each = " | ".join(" ".join(f"{value:.2f}" for value in side) for side in sides.values() if side)
            title = f"  {row.detail}" if row.detail else row.title
            lines.append(f"{title:50}{cells} {'missed' if self._missed(row) else '':8}{each}")
        lines += ["", f"{len(self.failures)} of {self.requests} requests failed during our rolls", *self.failures[:10]]
        return "\n".join(lines)

    def _ratio(self, row: Row) -> float | None:
        ours, theirs = self._figures[row].values()
        return median(ours) / median(theirs) if ours and theirs and median(theirs) else None

    def _missed(self, row: Row) -> bool:
        ratio = self._ratio(row)
        return row.goal is not None and ratio is not None and ratio > row.goal
