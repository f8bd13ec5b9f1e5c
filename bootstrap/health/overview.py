"""Lay out the state of an environment for one screen: problems first, then one row per healthy role."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Sequence

from bootstrap.health import Health, alerts, groups
from bootstrap.health.notices import Notice
from bootstrap.health.reminders import SET_ASIDE
from bootstrap.health.status import Status
from utopia_lib.model.names import some

SMALLEST = (40, 12)  # columns and lines; a smaller terminal scrolls
_LINES_PER_PROBLEM = 3
_INDENT = 10  # the longest state, and two spaces


class Overview:
    """The lines for a terminal. `complete` adds `--env` to the commands of a text, which makes it longer."""

    def __init__(self, found: Status, columns: int, lines: int, complete: Callable[[str], str] = str) -> None:
        self._found, self._complete = found, complete
        self._width = max(columns, SMALLEST[0])
        self._height = max(lines, SMALLEST[1]) - 1  # the next prompt needs a line

    def lines(self, remarks: Sequence[str], ending: Sequence[str]) -> list[str]:
        """Return the screen. `remarks` follow the roles. `ending` is never cut, because it has commands to copy."""
        last = [self._plain(line) for line in ending]
        room = self._height - sum(-(-len(line) // self._width) for line in last)
        after = [line for remark in remarks for line in self._wrapped("", remark, 2)]
        below = [*self._notices(2), *after]
        if len(below) > room // 3:  # texts are cut before a notice is left out
            below = [*self._notices(1), *after]
        if len(below) > room // 3 > 1:
            below[room // 3 - 1 :] = [f"{'':{_INDENT}}and more: --all shows them"]
        below = below[: room // 3]
        room -= len(below)
        rows = self._healthy()
        well = [role for role, _, state in rows if not state.startswith("affected")]
        short = self._wrapped("ok", ", ".join(well), 2) if well else []
        above = self._attention(room - len(short) - 1)
        above += [""] if above else []
        table = self._table(rows)
        if len(above) + len(table) > room:
            table = short
        metrics = self._wrapped("", self._found.metrics.line, 3)
        if len(above) + len(table) + len(metrics) > room:
            metrics = []
        return [*above, *table, *metrics, *below, *last]

    def _attention(self, room: int) -> list[str]:
        """Return problems, then alerts that are warnings. Long texts are cut before a group is left out.

        A dead host gets more lines, because its text has commands.
        """
        warnings = [entry for entry in self._found.found if entry.state == "firing" and not entry.wrong]
        grouped = [*groups.of(self._found.problems), *groups.of(warnings)]
        for most in range(_LINES_PER_PROBLEM, 0, -1):
            lines = [
                line
                for group in grouped
                for line in self._wrapped(_label(group.first), group.text, most**2 if group.is_host else most)
            ]
            if len(lines) <= room:
                return lines
        shown = max(1, room - 1)
        rest = sum(len(group.entries) for group in grouped[shown:])
        return [*lines[:shown], *([f"{'':{_INDENT}}and {rest} more: --all shows them"] if rest else [])]

    def _healthy(self) -> list[tuple[str, str, str]]:
        """Return role, number of nodes and detail for each role without a problem."""
        by_role: dict[str, list[Health]] = {}
        for entry in self._found.found:
            if entry.state != "firing" or (entry.wrong and entry.role != alerts.ROLE):  # its rows are about others
                by_role.setdefault(entry.role, []).append(entry)
        return [
            (role, str(len({entry.node for entry in entries if entry.node})), _summary(entries))
            for role, entries in by_role.items()
            if not any(entry.wrong for entry in entries)
        ]

    def _table(self, rows: Sequence[tuple[str, str, str]]) -> list[str]:
        if not rows:
            return []
        width = max(len(role) for role, _, _ in rows)
        cells = [("ROLE", "NODES", "STATE"), *rows]
        return [self._cut(self._plain(f"{role:{width}}  {nodes:>5}  {detail}")) for role, nodes, detail in cells]

    def _notices(self, most: int) -> list[str]:
        drains = [notice for notice in self._found.notices if notice.kind == "drain"]
        shown = [notice for notice in self._found.brief_notices if notice.kind not in ("drain", SET_ASIDE)]
        if aside := [notice.text for notice in self._found.notices if notice.kind == SET_ASIDE]:
            shown.append(Notice(SET_ASIDE, "", f"{some(aside, 1)}; --all shows the commands"))
        if len(drains) > 2:
            names = groups.some([notice.node for notice in drains])
            drains = [Notice("drain", names, "no new instances start there; --all shows why")]
        return [line for notice in (*shown, *drains) for line in self._wrapped(notice.kind, notice.text, most)]

    def _wrapped(self, label: str, text: str, most: int) -> list[str]:
        first, others = (f"{label:{_INDENT}}", " " * _INDENT) if label else ("", "")
        lines = textwrap.wrap(
            self._plain(text), self._width, initial_indent=first, subsequent_indent=others, break_on_hyphens=False
        )
        if len(lines) > most:
            lines[most - 1 :] = [self._cut(f"{lines[most - 1]} {lines[most].strip()}{' ' * self._width}")]
        return lines

    def _plain(self, text: str) -> str:
        """Return the text without control characters: services and applications supply parts of it."""
        return "".join(char if char.isprintable() else " " for char in self._complete(text))

    def _cut(self, line: str) -> str:
        return line if len(line) <= self._width else f"{line[: self._width - 3].rstrip()}..."


def verdict(found: Status) -> str:
    """Return the result in one line."""
    return f"{found.env}: {found.verdict.text} ({found.seconds:.1f} s)"


def _label(entry: Health) -> str:
    return entry.state if entry.state != "firing" else "alert" if entry.wrong else "warning"


def _summary(entries: Sequence[Health]) -> str:
    """Return the finding about the whole role, else the detail that all its nodes share."""
    if all(entry.state == "unasked" for entry in entries):
        return "unasked: not visible from outside"
    if effects := [entry for entry in entries if entry.state == "affected"]:
        return f"affected: {min(effects, key=lambda entry: entry.node).detail}"
    whole = [entry.detail for entry in entries if not entry.node]
    details = whole or list({entry.detail for entry in entries})
    return f"ok: {details[0]}" if len(details) == 1 else "ok"
