"""Find the environment variables that code reads, in Python, JavaScript, Go and Prisma's schema."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Iterator
from typing import NamedTuple

# Each form below has one of these words. Most files have none, and a word is found much faster than a pattern.
_SIGNS = ("env", "Env", "ENV", "config", "viper", "mapstructure", "BaseSettings", "Joi", "joi", "zod", "z.")
SIGNS = tuple(dict.fromkeys(map(str.lower, _SIGNS)))
_NAME = r"(?P<name>[A-Z][A-Z0-9_]*)"
_QUOTED = rf"""["']{_NAME}["']"""
_CALL = re.compile(
    r"(?<![\w.])(?P<call>(?:\w+\.){0,2}(?:\w{0,20}(?:[eE]nv|ENV)\w{0,20}(?:\.\w+)?)|(?:decouple\.)?config|viper\.Get\w*)"
    rf"(?P<bracket>[(\[])\s*{_QUOTED}"
)
_FORMS = (
    re.compile(rf"\b(?:process\.env|import\.meta\.env|env)\.{_NAME}\b"),
    re.compile(rf"""use_env_variable["']?\s*:\s*{_QUOTED}"""),
    re.compile(rf'\b(?:env|envconfig|mapstructure):"{_NAME}[",]'),
    re.compile(rf"^[ \t]*{_NAME}:\s*(?:z|Joi|joi)\b", re.MULTILINE),
)
_UNPACKED = re.compile(r"\{([^{}]{1,2000})\}\s*=\s*process\.env\b")
_IMPLIED = re.compile(r"\b(?:dj_database_url\.config|env\.db(?:_url)?)\((?!\s*[\"'][A-Z])(?:[^()]{0,200}env=.(\w+))?")
_DEFAULT = re.compile(r"""[\])]?\s*(?:,\s*(?:default\s*=\s*)?|\|\||\?\?|or\b|=(?!=))\s*f?(["'`])(.*?)\1""")
_FALLBACK = re.compile(r"""["'\])]*(?:, *10\))?\s*(?:\|\||\?|&&|or\b|[!=]=)|.{0,100}(?i:default|optional)""")
_CLASS = re.compile(r"^class (?P<name>\w+)\((?P<bases>[^()]*)\):.*\n(?P<body>(?:[ \t].*\n|\n)*)", re.MULTILINE)
_FIELD = re.compile(r"^(?: {2,4}|\t)(\w+) *: *([^=\n]+)(?:= *(.*))?", re.MULTILINE)


class Read(NamedTuple):
    """`default`: the text that the code uses without the variable, if it is plain. It may be a secret."""

    name: str
    file: str
    line: int
    default: str = ""
    is_required: bool = False
    has_fallback: bool = True  # also a number or an expression


def of(file: str, text: str) -> Iterator[Read]:
    """Yield the variables of a file."""
    if not any(word in text for word in _SIGNS):
        return
    ends = [each.start() for each in re.finditer("\n", text)]
    has_environ = text.startswith("from os import") or "\nfrom os import" in text

    def read(name: str, at: int, default: str = "", *, is_required: bool = False, is_bare: bool = False) -> Read:
        return Read(name, file, bisect_left(ends, at) + 1, default, is_required, not (is_required or is_bare))

    for found in _CALL.finditer(text):
        rest = text[found.end() : found.end() + 300]
        is_item = found["bracket"] == "["
        if is_item and (found["call"].endswith("config") or re.match(r"\]\s*=(?!=)", rest)):
            continue
        if found["call"] in ("environ", "request.environ") and not has_environ:
            continue  # of a WSGI request
        raises = is_item or bool(re.fullmatch(r"env(\.\w+)?|config", found["call"]) and re.match(r"\s*\)", rest))
        is_bare = not (re.match(r"\s*,(?!\s*cast)", rest) or _FALLBACK.match(rest))
        raises |= is_bare and text.endswith(("int(", "float("), 0, found.start())
        yield read(
            found["name"], found.start(), _default(rest), is_required=raises and file.endswith(".py"), is_bare=is_bare
        )
    for found in (each for form in _FORMS for each in form.finditer(text)):
        rest = text[found.end() : found.end() + 300]
        is_bare = not (_FALLBACK.match(rest) or text.endswith(("if (", "if("), 0, found.start()))
        yield read(found["name"], found.start("name"), _default(rest), is_bare=is_bare)
    for found in _UNPACKED.finditer(text):
        for name, default in re.findall(r"""\b([A-Z][A-Z0-9_]*)\b(?:\s*=\s*["']([^"']*))?""", found[1]):
            yield read(name, found.start(), default, is_bare=not default)
    for found in _IMPLIED.finditer(text):
        yield read(found[1] or "DATABASE_URL", found.start())
    for name, at, value in _settings(f"{text}\n"):
        default = _default("=" + re.sub(r"^(Field\((default=)?|SecretStr\()", "", value))
        yield read(name.upper(), at, default, is_required=not value or bool(re.match(r"Field\(\s*\.\.\.", value)))


def _settings(text: str) -> Iterator[tuple[str, int, str]]:
    """Yield the name, place and value of each setting of pydantic, which ignores the case of names."""
    classes = {each["name"]: each for each in _CLASS.finditer(text)}
    for found in (each for each in _CLASS.finditer(text) if "BaseSettings" in each["bases"]):
        prefix = re.search(r"""env_prefix\s*=\s*["'](\w+)""", found["body"])
        delimiter = re.search(r"""env_nested_delimiter\s*=\s*["'](\w+)""", found["body"])
        for field in _FIELD.finditer(text, *found.span("body")):
            alias = re.search(r"""(?:env|alias)\s*=\s*["'](\w+)""", field[3] or "")
            name = alias[1] if alias else f"{prefix[1] if prefix else ''}{field[1]}"
            group = classes.get(field[2].strip())
            if delimiter and group and (inner := list(_FIELD.finditer(text, *group.span("body")))):
                yield from ((f"{name}{delimiter[1]}{each[1]}", each.start(), each[3] or "") for each in inner)
            else:
                yield name, field.start(), field[3] or ""


def _default(rest: str) -> str:
    found = _DEFAULT.match(re.sub(r"\\\n", " ", rest))
    return found[2] if found else ""
