"""Find the version of a language that a project asks for, as the tag of an image."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from utopia.init.dockerfiles.project import Project, UnclearError, search

_NUMBER = r"[0-9]{1,4}(?:\.[0-9]{1,4}){0,2}"
_CONDITION = re.compile(rf"(\^|~[=>]?|[<>]=?|!=|={{0,3}})\s*v?({_NUMBER})((?:\.[xX*])*)(?:(?:a|b|rc|\.dev|-)[0-9]+)?")
_NEWEST = 9999  # a tag such as 3.12 means the newest release of that series


class Version(NamedTuple):
    """A tag, and the file that asks for it."""

    tag: str
    source: str = ""

    def __str__(self) -> str:
        """Return both, for people."""
        return f"{self.tag} ({f'from {self.source}' if self.source else 'the default'})"


def pins(project: Project, files: Sequence[str], *tools: str) -> Iterator[Version]:
    """Yield what version managers read, as it is written: first these files, then those of asdf and mise."""
    found = [Version(search(r"^[^\S\n]*([^#\s]+)", project.text(name)), name) for name in files]
    for tool in tools:
        listed = search(rf"^[^\S\n]*{tool}[^\S\n]+([^#\s]+)", project.text(".tool-versions"))
        found.append(Version(listed, ".tool-versions"))
        for mise in map(project.toml, ("mise.toml", ".mise.toml")):
            first = next(iter(mise.get(list, "tools", tool)), "")
            written = mise.get(str, "tools", tool) or mise.get(str, "tools", tool, "version") or str(first)
            found.append(Version(written, mise.name))
    return (each for each in found if each.tag not in ("", "system"))


def exact(pin: Version, newest: str) -> Version:
    """Return the number in a pin such as v22.1 or python-3.12.4, or `newest` for "latest". Raise UnclearError."""
    number = newest if pin.tag == "latest" else search(rf"^(?:v|go|c?python[-@]?)?({_NUMBER})(?:\.x)*\Z", pin.tag)
    if not number:
        cause = f"{pin.source} asks for the version {pin.tag[:40]!r}, for which no image is known"
        raise UnclearError(cause, f"write only a version number in {pin.source}")
    return Version(number, pin.source)


def within(wanted: str, source: str, usual: Sequence[str], *, pads: bool = False) -> Version:
    """Return the first usual tag in a range of npm, pip or Poetry, or else one that it names. Raise UnclearError.

    `pads`: 3.12 means 3.12.0, as in Python. For npm, it means the whole series.
    """
    if wanted.strip() in ("", "*", "x", "latest"):
        return Version(usual[0])
    text = re.sub(r"(\S+) - (\S+)", r">=\1 <=\2", " ".join(wanted[:200].split()))
    choices = [_CONDITION.findall(each) for each in re.split(r"\|+", text)]
    named = [[*number.split("."), "0", "0"] for choice in reversed(choices) for _, number, _ in choice]
    tags = [*usual, *(".".join(each[:size]) for size in range(usual[0].count(".") + 1, 4) for each in named)]
    if all(choices) and not _CONDITION.sub("", text).strip(" ,|"):
        for tag in tags:
            if any(all(_holds(tag, *condition, pads=pads) for condition in choice) for choice in choices):
                return Version(tag, source)
    raise UnclearError(f"no version fits {wanted[:80]!r} in {source}", f"correct {source}")


def _holds(tag: str, operator: str, number: str, wildcard: str, *, pads: bool) -> bool:
    version, bound = (*map(int, tag.split(".")), _NEWEST, _NEWEST)[:3], tuple(map(int, number.split(".")))
    if fixed := {"^": 1, "~": min(2, len(bound)), "~>": min(2, len(bound)), "~=": len(bound) - 1}.get(operator):
        return version >= bound and version[:fixed] == bound[:fixed]
    bound = (*bound, 0, 0)[:3] if pads and not wildcard else bound
    own = version[: len(bound)]
    results = {">": own > bound, ">=": own >= bound, "<": own < bound, "<=": own <= bound, "!=": own != bound}
    return results.get(operator, own == bound)
