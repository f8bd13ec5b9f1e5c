"""Turn events into the lines of the live display. No I/O: `screen.py` draws them, `report.py` sends the events."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from bootstrap.base.events import READY, Event, Kind

MOST_LINES = 20
MOST_COLUMNS = 100
_ROOM_FOR_ECHO = 3  # a terminal shows Ctrl-C as ^C behind the last line, which must not become two
_MOST_ITEMS = 8  # of one phase: the latest


@dataclass(slots=True)
class _Running:
    since: float
    text: str
    items: dict[str, str] = field(default_factory=dict)
    done: set[str] = field(default_factory=set)

    def step(self) -> str:
        """Return the current step of the phase, and how many nodes have finished it."""
        return f"{self.text}, {len(self.done)} done" if self.done else self.text


class Board:
    """The current state of a run. `now` is a monotonic clock in seconds."""

    def __init__(self, title: str, phases: int, now: float) -> None:
        self._title = title
        self._phases = phases
        self._started = now
        self._running: dict[str, _Running] = {}
        self._ended: list[str] = []

    def hear(self, event: Event, now: float) -> None:
        """Process an event."""
        if event.kind in {Kind.DETAIL, Kind.RESULT}:
            return
        if event.kind in {Kind.END, Kind.FAILED}:
            self._running.pop(event.phase, None)
            self._ended.append(event.phase + (" (failed)" if event.kind is Kind.FAILED else ""))
            return
        phase = self._running.setdefault(event.phase, _Running(now, ""))
        phase.items.pop(event.node, None)  # the latest comes last
        if not event.node:
            phase.text, phase.done = event.text, set()
        elif event.kind is Kind.DONE:
            phase.done.add(event.node)
        elif event.text != READY:
            phase.items[event.node] = event.text

    def steps(self) -> dict[str, str]:
        """Return one line for every running phase: its step, and those of its latest nodes or artifacts."""
        found = {}
        for name, phase in self._running.items():
            items = [f"{item}: {text}" for item, text in phase.items.items()][-_MOST_ITEMS:]
            found[name] = _cut("; ".join(filter(None, [phase.step(), *items])), 2 * MOST_COLUMNS)
        return found

    def lines(self, now: float, width: int, height: int) -> list[str]:
        """Return the lines to show: at most MOST_LINES, and never more than fit."""
        width = min(width - _ROOM_FOR_ECHO, MOST_COLUMNS)
        height = min(height - 1, MOST_LINES)
        if width < 1 or height < 1:
            return []
        ended = f"{len(self._ended)} of {self._phases} phases done"
        lines = [f"{clock(now - self._started):>6}  {self._title}: {ended}"]
        if self._ended:
            lines.append(_latest(f"{'':8}", self._ended, width))
        room = height - len(lines) - len(self._running)
        for name, phase in self._running.items():
            lines.append(f"{clock(now - phase.since):>6}  {name:14} {phase.step()}")
            items = list(phase.items.items())[-min(_MOST_ITEMS, room) :] if room > 0 else []
            column = max((len(item) for item, _ in items), default=0)
            lines += [f"{'':10}{item:{column}}  {text}" for item, text in items]
            room -= len(items)
        return [_cut(line, width) for line in lines[:height]]


def clock(seconds: float) -> str:
    """Return a duration as `0:07`, `12:34` or `1:02:03`."""
    minutes, rest = divmod(int(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return f"{hours}:{minutes:02}:{rest:02}" if hours else f"{minutes}:{rest:02}"


def _latest(label: str, names: Sequence[str], width: int) -> str:
    """Return as many names as fit, the latest last."""
    shown = list(names)
    while len(shown) > 1 and len(label) + len(", ".join(["...", *shown])) > width:
        shown.pop(0)
    return label + ", ".join([*(["..."] if len(shown) < len(names) else []), *shown])


def _cut(text: str, width: int) -> str:
    """Return a text as one line of at most `width` columns, without control characters."""
    line = "".join(character if character.isprintable() else " " for character in text)
    return line if len(line) <= width else line[: max(0, width - 3)] + "..."[:width]
