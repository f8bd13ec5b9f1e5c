"""Read the files of a folder with source code."""

from __future__ import annotations

import fnmatch
import json
import os
import re
import shlex
import stat
import tomllib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeVar

from utopia_lib.base import reading_files
from utopia_lib.base.errors import Exit, UtopiaError

T = TypeVar("T")

_PLAIN_PATH = re.compile(r"[\w@.][\w@.+/-]*")
_NOT_ITS_OWN = frozenset({"node_modules", "vendor", "venv", "testdata", "__pycache__"})


class UnclearError(UtopiaError):
    """The folder does not say enough for a Dockerfile."""

    def __init__(self, cause: str, *next_steps: str) -> None:
        steps = [*next_steps, "or add a Dockerfile"]
        super().__init__("cannot write a Dockerfile; nothing was changed", Exit.INVALID, cause=cause, next_steps=steps)


class NoCommandError(UnclearError):
    """Nothing in the folder says how the application starts."""

    def __init__(self, cause: str) -> None:
        super().__init__(cause, "utopia init --command TEXT", "or add a Procfile with the line `web: COMMAND`")


@dataclass(frozen=True, slots=True)
class Document:
    """The content of a JSON or TOML file."""

    name: str
    content: Any

    def get(self, kind: type[T], *keys: str) -> T:
        """Return the value below these keys, or an empty one if it is missing or of another kind."""
        value = self.find(*keys)
        return value if isinstance(value, kind) else kind()

    def find(self, *keys: str) -> Any:
        """Return the value below these keys, or None."""
        value = self.content
        for key in keys:
            value = value.get(key) if isinstance(value, dict) else None
        return value


@dataclass(frozen=True, slots=True, kw_only=True)
class Building:
    """What a framework needs from the build. `arguments`: public variables. `stand_ins`: values for the others.

    `first`: a tool of Node that runs before the build. `collects`: Django has a folder for its static files.
    `keeps_tools`: the release command needs the dependencies for development.
    """

    arguments: Sequence[str] = ()
    stand_ins: Mapping[str, str] = field(default_factory=dict)
    first: str = ""
    collects: bool = True
    keeps_tools: bool = False

    def run(self, command: str) -> str:
        """Return the instruction that runs a command with the stand-ins."""
        values = [f"{name}={shlex.quote(value)}" for name, value in self.stand_ins.items() if value.isprintable()]
        return " ".join(["RUN", *values, command])


@dataclass(frozen=True, slots=True)
class Project:
    """`command`: that of the Procfile or of `--command`. `registry`: that of the platform, if there is one.

    `dockerfile`: its path from the folder. `below` lists each folder once, so it misses files that come later.
    """

    folder: Path
    command: str = ""
    registry: str = ""
    building: Building = field(default_factory=Building, compare=False)
    dockerfile: str = "Dockerfile"
    _listed: dict[Path, tuple[list[str], list[str]]] = field(default_factory=dict, compare=False, repr=False)

    @property
    def program(self) -> str:
        """Return the first word of the command that sets no variable."""
        return next((word for word in self.command.split() if "=" not in word and word not in ("exec", "env")), "")

    def having(self, *patterns: str) -> list[str]:
        """Return the paths that match, in the order of the patterns."""
        return [
            path.relative_to(self.folder).as_posix() for each in patterns for path in sorted(self.folder.glob(each))
        ]

    def below(self, pattern: str, depth: int) -> list[str]:
        """Return the files in this folder and `depth` levels below it, without dependencies and hidden folders."""
        found: list[str] = []
        level = [""]
        for _ in range(depth + 1):
            inner = []
            for start in level:
                if (path := self.folder / start) not in self._listed:
                    self._listed[path] = next(os.walk(path), ("", [], []))[1:]
                folders, files = self._listed[path]
                names = Project(path).having(pattern) if "/" in pattern else fnmatch.filter(files, pattern)
                found += [start + name for name in sorted(names)]
                inner += [f"{start}{name}/" for name in sorted(folders) if name[0] != "." and name not in _NOT_ITS_OWN]
            level = inner
        return [name for name in found if is_plain(name) and os.path.isfile(f"{self.folder}/{name}")]  # noqa: PTH113 - faster

    def text(self, *names: str) -> str:
        """Return the text of those files that exist, to search in it. A huge file is cut."""
        paths = (os.path.join(self.folder, name) for name in names)  # noqa: PTH118 - faster
        return "\n".join(reading_files.decode(each, "replace") for each in map(_start, paths) if each is not None)

    def json(self, name: str) -> Document:
        """Return a JSON file, which is empty if it is missing. Raise UnclearError."""
        return self._parsed(name, json.loads)

    def toml(self, name: str) -> Document:
        """Return a TOML file, which is empty if it is missing. Raise UnclearError."""
        return self._parsed(name, tomllib.loads)

    def _parsed(self, name: str, parse: Callable[[str], Any]) -> Document:
        file = self.folder / name
        try:
            return Document(name, parse(reading_files.text(file)) if file.is_file() else {})
        except (OSError, ValueError, RecursionError) as error:
            raise UnclearError(f"cannot read {name}: {error}", f"fix {name}") from error


def _start(path: str) -> bytes | None:
    """Return the start of a file, or None for anything else. Thousands are read, so this avoids paths and buffers."""
    try:
        found = os.stat(path)  # noqa: PTH116
    except (OSError, ValueError):
        return None
    if not stat.S_ISREG(found.st_mode):
        return None
    with open(path, "rb", buffering=0) as file:  # noqa: PTH123
        return file.read(min(found.st_size, reading_files.MOST_BYTES))


def is_plain(path: str) -> bool:
    """Return whether a path stays in the folder, and needs no quotes in a Dockerfile or a shell."""
    return bool(_PLAIN_PATH.fullmatch(path)) and ".." not in path.split("/")


def search(pattern: str, text: str) -> str:
    """Return the first group of the first match, or an empty text. `^` matches in each line."""
    found = re.search(pattern, text, re.MULTILINE)
    return found[1] if found else ""
