"""Find out which files of a build context reach the image, by the rules of .dockerignore and COPY."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path

from utopia.base import reading_files
from utopia.client.machine import local_files

_ENV_FILES = (".env", ".env.*", "*.env")
_WITHOUT_VALUES = frozenset({"example", "sample", "template", "dist"})
_COPY = re.compile(r"^[ \t]*(?:COPY|ADD)[ \t]+((?:--\S+[ \t]+)*)(.*)", re.MULTILINE | re.IGNORECASE)
_WILDCARDS = {"**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]"}


def copied_env_files(context: Path, folder: Path, dockerfile: Path, text: str) -> list[str]:
    """Return the .env files that the instructions in `text` copy, as paths in the context.

    Only the context, its subfolders and `folder` are searched: a walk through all dependencies would take long.
    """
    found = {path for name in _ENV_FILES for start in ("", "*/") for path in context.glob(start + name)}
    found |= {path for name in _ENV_FILES for path in folder.resolve().glob(name) if path.is_relative_to(context)}
    names = sorted(
        path.relative_to(context).as_posix()
        for path in found
        if is_env_file(path.name) and posixpath.isfile(path)  # a virtualenv may be `.env`
    )
    return _copied(context, dockerfile, text, names)


def is_env_file(name: str) -> bool:
    """Return whether a file of this name usually has the values of variables."""
    return any(fnmatchcase(name, each) for each in _ENV_FILES) and _WITHOUT_VALUES.isdisjoint(name.split("."))


def _copied(context: Path, dockerfile: Path, text: str, names: Iterable[str]) -> list[str]:
    return [
        name
        for name in names
        if any(matches(source, name) for source in _sources(text)) and not is_ignored(context, dockerfile, name)
    ]


def copied_local_files(context: Path, dockerfile: Path, text: str) -> list[str]:
    """Return the private keys and local databases that the instructions in `text` copy."""
    return _copied(context, dockerfile, text, local_files.of(context).private if any(_sources(text)) else ())


def ignore_file(context: Path, dockerfile: Path) -> Path:
    """Return the file that excludes paths from this build. It may not exist."""
    own = dockerfile.with_name(f"{dockerfile.name}.dockerignore")
    return own if own.is_file() else context / ".dockerignore"


def is_ignored(context: Path, dockerfile: Path, name: str) -> bool:
    """Return whether the builder does not get this path of the context. The last line that matches decides."""
    file = ignore_file(context, dockerfile)
    lines = reading_files.text(file, errors="replace").splitlines() if file.is_file() else []
    for line in (each.strip() for each in reversed(lines) if not each.startswith("#")):
        pattern = line.removeprefix("!").strip()
        if _clean(pattern) != "." and matches(pattern, name):
            return not line.startswith("!")
    return False


def _sources(text: str) -> Iterator[str]:
    for options, words in _COPY.findall(text):
        if "--from=" not in options:
            yield from (re.findall(r'"([^"]*)"', words) if words.startswith("[") else words.split())[:-1]


def _clean(pattern: str) -> str:
    return posixpath.normpath(pattern.lstrip("/"))


def matches(pattern: str, name: str) -> bool:
    """Return whether a pattern names the file, or a folder above it."""
    parts = re.findall(r"\*\*/?|\[\^?[\w.-]+\]|\\?.", _clean(pattern))
    expression = "".join(_WILDCARDS.get(each) or (each if len(each) > 2 else re.escape(each[-1])) for each in parts)
    try:
        return parts == ["."] or bool(re.fullmatch(f"{expression}(?:/.*)?", name))
    except re.error:
        return False  # a range such as [z-a], which has no characters
