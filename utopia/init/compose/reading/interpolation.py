"""Replace $NAME and ${NAME}, with defaults (-), required values (?) and alternatives (+). Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

_START = re.compile(r"\$(?:(\$)|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-+?]))?)", re.ASCII)
_BRACE = re.compile(r"[{}\n]")
_MALFORMED = "a ${...} is malformed; write $$ for a dollar sign"
_DEEPEST = 20
_MOST_CHARACTERS = 16_000_000  # of all replacements; each line of a .env file can double a value


@dataclass(slots=True)
class Interpolation:
    """Records the values that were used, also defaults, and the variables that had none."""

    replaced: set[tuple[str, str]] = field(default_factory=set, repr=False)
    unset: set[str] = field(default_factory=set)
    _characters: int = 0

    def fill(self, text: str, values: Mapping[str, str], depth: int = 0) -> str:
        """Return the text with the values. Raise ValueError, which does not quote the text."""
        if depth > _DEEPEST:
            raise ValueError(f"has more than {_DEEPEST} variables inside each other")
        parts, position = [], 0
        while found := _START.search(text, position):
            parts.append(text[position : found.start()])
            position, name, sign, argument = found.end(), found[2] or found[3], found[4] or "}", ""
            if found[1]:
                parts.append("$")
                continue
            if not name:
                raise ValueError(_MALFORMED)
            if sign != "}":
                end = _closing(text, position)
                argument, position = text[position:end], end + 1
            parts.append(self._value(name, sign, argument, values, depth))
        return "".join(parts) + text[position:]

    def _value(self, name: str, sign: str, argument: str, values: Mapping[str, str], depth: int) -> str:
        value = values.get(name, "")
        is_set = bool(value) if sign[0] == ":" else name in values
        if sign[-1] == "+":
            return self.fill(argument, values, depth + 1) if is_set else ""
        if not is_set and sign[-1] == "?":
            raise ValueError(f"the variable {name} is required; set it in .env or in your shell")
        if not is_set and sign[-1] == "-":
            value = self.fill(argument, values, depth + 1)
        elif not is_set:
            self.unset.add(name)
        self._characters += len(value)
        if self._characters > _MOST_CHARACTERS:
            raise ValueError("the variables expand to too much text")
        self.replaced.add((name, value))
        return value


def _closing(text: str, start: int) -> int:
    """Return the position of the matching brace, or else of the last one in the line."""
    level, last = 1, -1
    for brace in _BRACE.finditer(text, start):
        if brace[0] == "\n" or not level:
            break
        level, last = (level + 1, last) if brace[0] == "{" else (level - 1, brace.start())
    if last < 0:
        raise ValueError(_MALFORMED)
    return last
