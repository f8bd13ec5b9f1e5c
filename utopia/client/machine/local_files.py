"""Find the private keys, the files with passwords, and the local databases in a build context."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from utopia.client.machine import secret_files
from utopia_lib.base import reading_files
from utopia_lib.model.container_files import written

PATTERNS = (  # for .dockerignore, so that later files stay out, too
    *("**/*.sqlite", "**/*.sqlite3", "**/*.db", "**/*-wal", "**/*-shm", "**/*.db-journal", "**/*.sqlite*-journal"),
    *("**/*.pem", "**/*.key", "**/*.p12", "**/*.pfx", "**/id_rsa", "**/id_ecdsa", "**/id_ed25519", "**/.ssh"),
)
_MAY_BE_KEY = re.compile(r".*\.(pem|key|p8|ppk|txt)|id_\w+|.*(key|secret|credential|service.?account|adminsdk).*\.json")
_IS_KEY = re.compile(r".*\.(p12|pfx)|(master|secret\w*)\.key")
_IS_STORE = re.compile(r"(.*/)?(config/credentials/\w+\.key|(?![^/]*trust)[^/]*\.(jks|keystore))")  # of Rails and Java
_MAY_START_AS_KEY = re.compile(r"\.?[^.]*|.*\.(bak|old|orig|priv|private|rsa|asc)")
_PRIVATE = re.compile(rb"-----BEGIN [A-Z ]*PRIVATE KEY|PuTTY-User-Key-File")
_BY_PATTERN = re.compile(r".*\.(pem|key|db|sqlite3?)|.*-(wal|shm)")
_SKIPPED = frozenset({".git", "vendor", "venv", ".venv", ".tox", "testdata", *written.SKIPPED})
_MOST_INDEX = 32 * 1024 * 1024


class Found(NamedTuple):
    """`private`: keys, and databases that git does not have. `shared`: files of the project that PATTERNS match.

    `secret`: the other files with passwords, tokens or keys.
    """

    private: list[str]
    shared: list[str]
    secret: list[str]


def of(context: Path) -> Found:
    """Return the paths in the context."""
    found, index = Found([], [], []), None
    for name in _files(context):
        base = name.rpartition("/")[2].lower()
        is_database = written.kind(written.File(f"/app/{name}")) == "database"
        if is_database and index is None:
            index = _git_index(context)
        is_local = is_database and (base == "db.sqlite3" or os.fsencode(name) + b"\0" not in (index or b""))
        if is_local or ((_IS_KEY.fullmatch(base) or _MAY_BE_KEY.fullmatch(base)) and is_key(context / name)):
            found.private.append(name)
        elif _is_secret(context, name):
            found.secret.append(name)
        elif _BY_PATTERN.fullmatch(base):
            found.shared.append(name)
    return found


def is_key(file: Path) -> bool:
    """Return whether it holds a private key. Only files with a likely name are read."""
    name = file.name.lower()
    return bool(_IS_KEY.fullmatch(name) or (_MAY_BE_KEY.fullmatch(name) and _has_key(file)))


def secret_lines(context: Path, name: str) -> set[str]:
    """Return the lines with a secret, if it is an .env file or a file with logins."""
    return secret_files.secret_lines(name, _start(context / name)) if secret_files.is_likely(name) else set()


def _is_secret(context: Path, name: str) -> bool:
    may_be_key = _MAY_START_AS_KEY.fullmatch(name.rpartition("/")[2])
    is_plain_key = may_be_key and _PRIVATE.match(_ascii(_start(context / name, 128)))
    return bool(is_plain_key or _IS_STORE.fullmatch(name) or secret_lines(context, name))


def _start(file: Path, size: int = reading_files.MOST_BYTES) -> bytes:
    """Return nothing for a file that no builder can copy."""
    return reading_files.start(file, size) if os.access(file, os.R_OK) and file.is_file() else b""


def _files(context: Path) -> Iterator[str]:
    for folder, inner, names in os.walk(context):
        if ".git" in inner:  # its other files are many, and have no logins
            git = Path(folder, ".git")
            configs = (git / "config", *git.glob("modules/*/config"), *git.glob("modules/*/*/config"))
            yield from (each.relative_to(context).as_posix() for each in configs)
        inner[:] = sorted(set(inner) - _SKIPPED) if "pyvenv.cfg" not in names else []
        start = f"{Path(folder).relative_to(context).as_posix()}/".removeprefix("./")
        yield from (start + name for name in sorted(names))


def _has_key(file: Path) -> bool:
    try:
        return file.is_file() and bool(_PRIVATE.search(_ascii(reading_files.start(file, 64 * 1024))))
    except OSError:
        return file.suffix in (".pem", ".key")  # keys are often unreadable for others


def _ascii(content: bytes) -> bytes:
    """Return the text without what a byte order mark or UTF-16 adds."""
    return content.decode("ascii", "ignore").replace("\0", "").lstrip().encode()


def _git_index(context: Path) -> bytes:
    """Return git's list of committed files. Without one, every database counts as local."""
    index = next((each / ".git" / "index" for each in (context, *context.parents) if (each / ".git").is_dir()), None)
    return reading_files.start(index, _MOST_INDEX) if index and os.access(index, os.R_OK) else b""
