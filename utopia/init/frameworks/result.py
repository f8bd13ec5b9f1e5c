"""Define what a project needs on the platform."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from utopia.client.screen import dangers


@dataclass(frozen=True, slots=True)
class Change:
    """Lines that the developer pastes into a file. They never contain a secret of that file.

    They come before line `line`, or in its place if `replaces` is true. With 0, they go to the end.
    Without a file, they are commands to run.
    """

    file: str
    why: str
    lines: tuple[str, ...]
    line: int = 0
    replaces: bool = False

    @property
    def heading(self) -> str:
        """Return where the lines go, and why."""
        if not self.file:
            return f"Run this, {self.why}:"
        place = f"Replace line {self.line} of" if self.replaces else f"Insert before line {self.line} of"
        return f"{place if self.line else 'Add to the end of'} {self.file}, {self.why}:"

    @property
    def danger(self) -> str:
        """Return the line for the start of a report, if `why` is a danger. The lines to paste come at its end."""
        text = f"make the change of {self.file or 'your project'} that is printed below, {self.why}"
        return dangers.marked(text) if dangers.is_marked(self.why) else ""


@dataclass(frozen=True, slots=True)
class Needs:
    """`found`: the frameworks. `settings`: those of utopia.yaml, with the ones that were given.

    `generated`: the secrets that get a random value. `facts`: each added setting with its reason.
    `changes` are in an order that keeps their line numbers valid. `notes`: what the developer must check.
    `missing`: variables that the code may need. `afterwards`: commands for after the first deployment, with reasons.
    """

    found: tuple[str, ...] = ()
    settings: Mapping[str, Any] = field(default_factory=dict)
    generated: tuple[str, ...] = ()
    facts: tuple[tuple[str, str], ...] = ()
    changes: tuple[Change, ...] = ()
    notes: tuple[str, ...] = ()
    missing: tuple[str, ...] = ()
    afterwards: tuple[tuple[str, str], ...] = ()
    settled_by: Mapping[str, str] = field(default_factory=dict)  # a note -> the engine whose database makes it needless

    @property
    def engines(self) -> dict[str, str]:
        """Return the engine for each variable of `databases`."""
        entries = self.settings.get("databases", {})
        return {name: each if isinstance(each, str) else each["engine"] for name, each in entries.items()}

    @property
    def variables(self) -> frozenset[str]:
        """Return the names that `settings` gives a value. A .env file must not set them, too."""
        databases = self.settings.get("databases", {})
        parts = [name for each in databases.values() if isinstance(each, dict) for name in each.get("variables", ())]
        return frozenset([*self.settings.get("config", ()), *self.generated, *databases, *parts])
