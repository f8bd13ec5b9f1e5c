"""Group equal findings, so that a fault of hundreds of nodes reads like a fault of one."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from bootstrap.health import Health
from bootstrap.health.model import DEAD, STOPPED
from utopia_lib.model import names

NAMED = 3  # nodes of a group that are named
_NUMBER = re.compile(r"\d+(?:\.\d+)*(?:e[+-]?\d+)?")


@dataclass(frozen=True, slots=True)
class Group:
    """Findings of one role that differ only in their node and in numbers."""

    entries: tuple[Health, ...]

    @property
    def first(self) -> Health:
        """Return the finding that stands for the others."""
        return self.entries[0]

    @property
    def is_host(self) -> bool:
        """Return whether these are dead hosts."""
        return self.first.detail.startswith((STOPPED, DEAD))

    @property
    def text(self) -> str:
        """Return where it is and what it is. Numbers are those of the first node."""
        first = self.first
        nodes = list(dict.fromkeys(entry.node for entry in self.entries if entry.node))
        role = "" if first.state == "firing" or self.is_host else first.role
        where = " on ".join(part for part in (role, some(nodes)) if part)
        if all(entry.detail == first.detail for entry in self.entries):
            return f"{where}: {first.detail}" if where else first.detail
        if len(nodes) < len(self.entries):
            where = f"{where} ({len(self.entries)} times)".lstrip()
        return f"{where}, for example: {first.detail}"


def of(found: Iterable[Health]) -> list[Group]:
    """Return the groups in the order of their first findings."""
    groups: dict[tuple[str, ...], list[Health]] = {}
    for entry in found:
        groups.setdefault((entry.role, entry.state, entry.severity, _shape(entry)), []).append(entry)
    return [Group(tuple(members)) for members in groups.values()]


def some(nodes: Sequence[str]) -> str:
    """Return a few names, and the number of the others."""
    return names.some(nodes, NAMED if len(nodes) <= NAMED else NAMED - 1)


def _shape(entry: Health) -> str:
    if entry.state == "firing":
        return entry.detail.partition(" ")[0]  # the name of the alert
    return _NUMBER.sub("#", entry.detail.replace(entry.node, "@") if entry.node else f"all: {entry.detail}")
