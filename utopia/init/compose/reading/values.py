"""Read single values of a Compose file. Each function raises ValueError with what is needed, and quotes no value."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any

from utopia.init.compose.project import Json

_SECONDS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800}
_NUMBER = r"(?:[0-9]{1,15}(?:\.[0-9]*)?|\.[0-9]+)"
_TIME = rf"({_NUMBER})({'|'.join(_SECONDS)})"
_PIECE = re.compile(
    r"""(?P<blank>[ \t\r\n]+)|'(?P<single>[^']*)'|"(?P<double>(?:[^"\\]|\\.)*)"|(?P<end>[;&|<>])"""
    r"""|(?P<bare>\\.|`[^`]*`|\$\([^()]*\)|[^'"\\`()])|(?P<wrong>.)""",
    re.DOTALL,
)


def text(value: Any) -> str:
    """Return a text or a number as text."""
    if isinstance(value, (str, int)) and "\0" not in str(value):
        return str(value)
    raise ValueError("needs a text or a number")


def listed(value: Any) -> list[Any]:
    """Return a list. A single text is a list, too."""
    if not isinstance(value, dict):
        return value if isinstance(value, list) else [value]
    raise ValueError("needs a list, with `- ` before each entry")


def texts(value: Any) -> list[str]:
    """Return a list of texts."""
    return [text(each) for each in listed(value)]


def mapping(value: Any) -> Json:
    """Return a mapping without its extensions. An empty value is an empty mapping."""
    if value is None or isinstance(value, dict):
        return {key: each for key, each in (value or {}).items() if not key.startswith("x-")}
    raise ValueError("needs lines of the form `key: value`")


def pairs(value: Any) -> dict[str, str | None]:
    """Return a mapping, or a list of NAME=VALUE. A name alone has the value None."""
    if isinstance(value, dict):
        return {name: None if each is None else text(each) for name, each in value.items()}
    if not isinstance(value, list) or not all(isinstance(each, str) for each in value):
        raise ValueError("needs lines of one form: `NAME: VALUE`, or `- NAME=VALUE`")
    return {name: each if equals else None for name, equals, each in (line.partition("=") for line in texts(value))}


def flag(value: Any) -> bool:
    """Return true or false."""
    word = text(value).lower()
    if word not in ("true", "yes", "y", "on", "false", "no", "n", "off"):
        raise ValueError("needs true or false")
    return word in ("true", "yes", "y", "on")


def number(value: Any) -> float:
    """Return a number that is not negative."""
    if not re.fullmatch(_NUMBER, text(value)):
        raise ValueError("needs a number")
    return float(value)


def seconds(value: Any) -> float:
    """Return the seconds of a duration such as 1m30s."""
    if not re.fullmatch(rf"0|({_TIME})+", text(value)):
        raise ValueError("needs a time with its unit, such as 30s or 1m30s")
    return sum(float(count) * _SECONDS[unit] for count, unit in re.findall(_TIME, text(value)))


def size(value: Any) -> int:
    """Return the bytes of a size such as 512m. No limit is 0."""
    found = re.fullmatch(rf"({_NUMBER}) ?(?:([kmgtp])i?)?b?|-1", text(value).lower())
    if not found:
        raise ValueError("needs a size, such as 512m or 2g")
    return int(float(found[1] or 0) * 1024 ** " kmgtp".index(found[2] or " "))


def words(value: Any) -> tuple[str, ...]:
    """Return the words of a command. No shell reads a text, and Compose ignores all after an operator such as &&."""
    if not isinstance(value, str):
        return tuple(texts(value))
    found: list[list[str]] = [[]]
    for piece in _PIECE.finditer(text(value)):
        kind = piece.lastgroup or ""
        if kind == "wrong":
            raise ValueError("has a quote that is never closed, or a bracket outside of quotes")
        if kind == "end":
            if piece[0] == ">" and "".join(found[-1])[:1].isdigit():  # as in 2>
                found.pop()
            break
        if kind == "blank":
            found.append([])
        else:
            found[-1].append(piece[kind] if kind == "single" else re.sub(r"(?s)\\(.)", _unescaped, piece[kind]))
    return tuple("".join(word) for word in found if word)


def _unescaped(found: re.Match[str]) -> str:
    return {"n": "\n", "t": "\t"}.get(found[1], found[1])


def is_remote(place: str) -> bool:
    """Return whether a build context or an included file is a URL."""
    return bool(re.match(r"[\w+-]+://|git@|github\.com/", place))


def path(value: Any, folder: Path) -> str:
    """Return the absolute path. Links are not followed."""
    given = text(value)
    if is_remote(given) or re.match(r"[A-Za-z]:[\\/]|\\\\", given):
        return given
    if given.startswith((".\\", "..\\")):
        given = given.replace("\\", "/")
    return os.path.normpath(Path.home() / given[1:].lstrip("/") if given.startswith("~") else folder / given)
