"""Find the commands that the README and the guides of a release name, and the step that covers each."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

_PAGES = ("README.md", "docs/start/*.md", "docs/develop/*.md", "docs/operate/*.md")
_CALL = re.compile(r"(?:^\s*|[`(]|[$|&;:] |=\S+ )(?=((?:utopia|bootstrap) [a-z][^`|&;#\n]*))", re.MULTILINE)
_OF_ALL = {"--env", "-e", "--app", "-a", "--json", "--help"}


class Call(NamedTuple):
    """A command with the names of its options. Their values are examples."""

    command: tuple[str, ...]
    options: frozenset[str]

    def __str__(self) -> str:
        return " ".join([*self.command, *sorted(self.options)])

    def includes(self, other: Call) -> bool:
        return self.command[: len(other.command)] == other.command and self.options >= other.options


def calls(text: str, names: dict[str, list[str]]) -> Iterator[Call]:
    """Yield the calls in a page or a script. `names`: the record of that name, which has the release's commands."""
    for line in _CALL.findall(text.replace("\\\n", " ")):
        program, first, *words = re.split(r" -- |(?<=\w)  +(?=\w)", line)[0].split()
        command = [program, first]
        if (known := names.get(f"options of {program} {first}")) is None:
            continue
        for word in words:
            if any(re.fullmatch(rf"argument \d={re.escape(word)}", each) for each in known):
                command.append(word)
                known = names.get(f"options of {' '.join(command)}", known)
        options = {found[0] for word in words if (found := re.match(r"--?[a-z][a-z-]*", word))}
        yield Call(tuple(command), frozenset(options - _OF_ALL))


def coverage(
    release: Path, names: dict[str, list[str]], sequences: dict[str, Any], left_out: dict[str, list[str]]
) -> dict[str, str]:
    """Return the sequence of each documented call, or why it has none. Raise LookupError if it has neither."""
    played = [
        (call, name) for name, each in sequences.items() for step in each["steps"] for call in calls(step["run"], names)
    ]
    excused = [(_exactly(line), reason) for reason, lines in left_out.items() for line in lines]
    found = {}
    for page in (page for pattern in _PAGES for page in release.glob(pattern)):
        for call in calls(page.read_text(), names):
            places = [name for step, name in played if step.includes(call)]
            places += [f"left out: {reason}" for kind, reason in excused if call.includes(kind)]
            found[str(call)] = places[0] if places else ""
    if missing := sorted(call for call, place in found.items() if not place):
        advice = "add each to a sequence in tests/releases/replay/sequences, or to left-out.yaml beside that folder"
        raise LookupError("\n  ".join([f"no step covers these commands of the manual; {advice}:", *missing]))
    return dict(sorted(found.items()))


def _exactly(line: str) -> Call:
    words = line.split()
    options = frozenset(word for word in words if word.startswith("-"))
    return Call(tuple(word for word in words if word not in options), options)
