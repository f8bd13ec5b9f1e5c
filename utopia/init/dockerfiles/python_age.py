"""Find the newest Python that a project's pinned packages support. The slim image cannot compile the others."""

from __future__ import annotations

import re

_PYTHONS = (13, 12, 11, 10)
# For each of them, the first release with wheels or with support. Old pins of these also date the rest of a list.
_FIRST = {
    "aiohttp": "3.10.5 3.9 3.8.3 3.8",
    "asyncpg": "0.30 0.29 0.27 0.24",
    "cffi": "1.17 1.16 1.15.1 1.15",
    "django": "4.2 3.2 3.2 2.2",  # older ones import `cgi` or `distutils`
    "greenlet": "3.1 3 1.1.3 1.1",
    "grpcio": "1.66.2 1.59 1.49.1 1.41",
    "gunicorn": "21 21 20 20",  # older ones import `pkg_resources`
    "httptools": "0.6.2 0.6.1 0.5 0.3",
    "lxml": "5.3 4.9.3 4.9.2 4.6.3",
    "numpy": "2.1 1.26 1.23.2 1.21.2",
    "pandas": "2.2.3 2.1.1 1.5 1.3.4",
    "pillow": "10.4 10 9.2 8.3.2",
    "psycopg": "3.2.2 3.1.12 3.1.4 3",
    "psycopg2": "2.9.10 2.9.9 2.9.5 2.9.1",
    "pydantic": "2.8 1.10.17 1.10 1.9",
    "pyyaml": "6.0.2 6.0.1 6 6",
    "scipy": "1.14.1 1.11.2 1.9.2 1.7.2",
    "sqlalchemy": "2.0.31 1.3 1.3 1.3",
    "uvloop": "0.21 0.18 0.17 0.16",
}
_PIN = re.compile(
    r"""(?im)(?:^[ \t"']*|name = ")([\w.-]+)(?:\[[\w, -]*\])?(?: *== *|"\nversion = ")"""
    r"""([0-9]{1,4}(?:\.[0-9]{1,4})*)(\.\*)?"""
)
_WHEEL = re.compile(r"""["/]([\w.]+)-[\w.]+-cp3([0-9]{1,2})-cp3[0-9]+\w*-manylinux""")


def newest(listed: str) -> tuple[int, str]:
    """Return the minor version of Python 3, and the package that limits it, if one does.

    `listed`: the requirements, or a lock file. The wheels that a lock file names say it for any package.
    """
    limits: dict[str, int] = {}
    least = 8
    for written, number, wildcard in _PIN.findall(listed):
        name, version = written.lower().removesuffix("-binary"), _numbers(number + (".9999" if wildcard else ""))
        if name in _FIRST:
            firsts = zip(_PYTHONS, map(_numbers, _FIRST[name].split()), strict=True)
            limits[f"{written} {number}"] = next((minor for minor, first in firsts if version >= first), 9)
        if name == "django" and version >= (5,):
            least = 12 if version >= (6,) else 10
    if re.search(r"(?i)\bpasslib\b", listed) and "bcrypt" not in listed.lower():
        limits["passlib"] = 12  # it then needs the module crypt
    wheels: dict[str, int] = {}
    for name, minor in _WHEEL.findall(listed):
        wheels[name] = max(wheels.get(name, 0), int(minor))
    minor, reason = min(((minor, name) for name, minor in (limits | wheels).items()), default=(_PYTHONS[0], ""))
    return (max(minor, least), reason) if minor < _PYTHONS[0] else (_PYTHONS[0], "")


def _numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))
