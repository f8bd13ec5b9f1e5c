"""Read the source files of a project, within limits. Those that start or configure the application come first."""

from __future__ import annotations

import re
from typing import NamedTuple

from utopia.init.dockerfiles.project import Project, search

SETTINGS_MODULE = r"""DJANGO_SETTINGS_MODULE["'\]]*\s*[,=]\s*["']([\w.]+)"""
MOST_CHARACTERS, MOST_OF_A_FILE, _LONGEST_LINE = 20_000_000, 200_000, 1000
_BLANK = re.compile(rf"\n(?:[ \t]*+(?:#|//|/\*|\* )|.{{{_LONGEST_LINE + 1}}}).*")
_CENTRAL = re.compile(r"settings|config|(^|/)(manage|[aw]sgi|urls|main|app|server|db|database|env|schema)\.\w+$")


class Sources(NamedTuple):
    """`texts`: by file. `unread`: the files that a limit has cut or left out."""

    texts: dict[str, str]
    unread: list[str]


def read(project: Project, names: list[str], start: str) -> Sources:
    """Return the files in the order of `names`. `start`: the Dockerfile and the command, which name some of them."""
    manage = project.text(*[name for name in names if f"/{name}".endswith("/manage.py")][:1])
    words = [search(SETTINGS_MODULE, manage), *re.findall(r"[\w./-]+", start)]
    named = {*words, *(word.replace(".", "/") for word in words)}

    def rank(name: str) -> tuple[bool, bool]:
        parts = name.removesuffix(".py").removesuffix("/__init__").split("/")
        is_named = parts[-1] == "manage" or any("/".join(parts[at:]) in named for at in range(len(parts)))
        return not is_named, not _CENTRAL.search(name)

    texts, unread, left = {}, [], MOST_CHARACTERS
    for name in sorted(names, key=rank):
        if left <= 0:
            unread.append(name)
            continue
        text = project.text(name)
        texts[name] = plain(text)
        left -= min(len(text), MOST_OF_A_FILE)
        if len(text) > MOST_OF_A_FILE:
            unread.append(name)
    return Sources({name: texts[name] for name in names if name in texts}, unread)


def plain(text: str) -> str:
    """Return the start of a text. Comments and generated lines are blank."""
    lines = "\n" + text[:MOST_OF_A_FILE].replace("\r\n", "\n").replace("\r", "\n")
    return _BLANK.sub("\n", lines)[1:]
