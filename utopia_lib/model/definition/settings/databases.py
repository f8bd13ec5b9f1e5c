"""Declare `databases`, with the engines and extensions that a file can name."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from utopia_lib.base.suggestions import nearest
from utopia_lib.model.definition import forms, values
from utopia_lib.model.definition.declaring import NO_DEFAULT, kind, setting
from utopia_lib.model.definition.items import Item
from utopia_lib.model.definition.values import WrongError


@dataclass(frozen=True, slots=True, kw_only=True)
class Engine:
    """`versions`: the Debian release that has each major version, the oldest first. `memory`: the default in MiB."""

    title: str
    versions: Mapping[str, str]
    packages: tuple[str, ...]
    port: int
    url: str
    health: str  # it must end by itself: Docker cannot stop a check that waits for a hung server
    memory: int
    least_memory: int

    def version_in(self, release: str) -> str:
        """Return the version of a Debian release, or the oldest one for another system."""
        return next((each for each, own in self.versions.items() if own == release), next(iter(self.versions)))


ENGINES = {
    "postgres": Engine(
        title="PostgreSQL",
        versions={"15": "bookworm", "17": "trixie"},
        packages=("postgresql-{version}", "postgresql-client-{version}"),
        port=5432,
        url="postgresql://app:{password}@{address}/app",
        health="/usr/lib/postgresql/$VERSION/bin/pg_isready -h 127.0.0.1 -U app",
        memory=256,
        least_memory=128,
    ),
    "mariadb": Engine(
        title="MariaDB",
        versions={"10.11": "bookworm", "11.8": "trixie"},
        packages=("mariadb-server-core", "mariadb-server", "mariadb-client-core", "mariadb-client", "mariadb-backup"),
        port=3306,
        url="mysql://app:{password}@{address}/app",
        health="timeout -s KILL 9 mariadb-admin --defaults-file=/run/database/app.cnf -h 127.0.0.1 --skip-ssl ping",
        memory=512,
        least_memory=384,
    ),
    "redis": Engine(
        title="Redis",
        versions={"7": "bookworm", "8": "trixie"},
        packages=("redis-server", "redis-tools"),
        port=6379,
        url="redis://default:{password}@{address}/0",
        # PING fails on a full disk. Used-up connections have no code of their own.
        health="REDISCLI_AUTH=$PASSWORD timeout 9 redis-cli dbsize 2>&1 | grep -E '^[0-9]|max number of clients'",
        memory=128,
        least_memory=64,
    ),
}
OTHER_NAMES = {"pg": "postgres", "psql": "postgres", "mysql": "mariadb", "valkey": "redis"}
# By the name in CREATE EXTENSION: Debian's packages, for each version of PostgreSQL that has them.
EXTENSIONS: dict[str, dict[str, tuple[str, ...]]] = {
    "postgis": {
        each: (f"postgresql-{each}-postgis-3", f"postgresql-{each}-postgis-3-scripts") for each in ("15", "17")
    },
    "vector": {"17": ("postgresql-17-pgvector",)},
}
PARTS = ("host", "port", "user", "password", "name", "jdbc")
SCHEME = "[a-z][a-z0-9+._-]{0,49}"
LANGUAGE = "[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2})?"
NAME = "(?!(app|postgres|template[01]|mysql|sys|(information|performance)_schema)$)[a-z][a-z0-9_]{0,62}"


@kind(forms.text("|".join(ENGINES)))
def _engine(item: Item) -> str:
    given = item.content if isinstance(item.content, str) else ""
    if given in ENGINES:
        return given
    needs = f"one of: {', '.join(ENGINES)}"
    if "://" in given:
        raise WrongError(needs, why="the URL of a database elsewhere belongs in `secrets`", private=True)
    if ":" in given:
        raise WrongError(needs, why="a version is written as {engine: postgres, version: 17}")
    raise WrongError(needs, fix=OTHER_NAMES.get(given.lower()) or nearest(given.lower(), ENGINES))


def memory_of(engine: str = "") -> Callable[[Item], int]:
    """Return the reader of `memory` for an engine, or for any."""
    least = min(each.least_memory for name, each in ENGINES.items() if engine in ("", name))
    return values.whole(least, 10_000_000, "MiB")


@kind(forms.text(SCHEME, bool))
def _scheme(item: Item) -> str:
    return _matching(item, SCHEME, "the start of a URL without ://, such as postgresql+asyncpg; JDBC is in `variables`")


@kind(forms.named(values.OWN_VARIABLE, forms.text("|".join(PARTS))), by_name=True)
def _part(key: str, item: Item) -> str:
    values.variable(key, Item(0, ""))
    return _matching(item, "|".join(PARTS), f"one of: {', '.join(PARTS)}")


@kind(forms.named(values.OWN_VARIABLE, forms.text(NAME, bool)), by_name=True)
def _name(key: str, item: Item) -> str:
    values.variable(key, Item(0, ""))
    return _matching(item, NAME, "a name of a-z, 0-9 and '_', but not app or a database of the server itself")


@kind(forms.text("|".join(EXTENSIONS)))
def _extension(item: Item) -> str:
    if isinstance(item.content, str) and item.content in EXTENSIONS:
        return item.content
    why = "an application creates trusted ones, such as pg_trgm, itself"
    raise WrongError(" or ".join(EXTENSIONS), why=why, fix="vector" if item.content == "pgvector" else "")


@kind(forms.text(LANGUAGE, bool))
def _language(item: Item) -> str:
    fix = str(item).partition(".")[0].replace("_", "-")
    return _matching(item, LANGUAGE, "a language, such as en or de-AT", fix)


def _matching(item: Item, pattern: str, needs: str, fix: str = "") -> str:
    if isinstance(item.content, str) and re.fullmatch(pattern, item.content):
        return item.content
    raise WrongError(needs, fix=fix, private="@" in str(item.content))  # a whole URL has a password


@dataclass(frozen=True, slots=True)
class Database:
    """`name`: that of its own application, in the same team. What the file leaves out stays as the database has it."""

    engine: str = setting(_engine, NO_DEFAULT, "`postgres`, `mariadb` or `redis`.", required="postgres")
    name: str = setting(
        values.app_name,
        NO_DEFAULT,
        "Its host name. Applications of a team that write the same one share it. Default: `APPLICATION-ENGINE`",
    )
    version: str = setting(
        values.word,
        "",
        "15 or 17, 10.11 or 11.8, 7 or 8. Default: its present one, at first that of the platform's Debian",
    )
    memory: int | None = setting(
        memory_of(),
        None,
        "MiB, at least 128 for PostgreSQL, 384 for MariaDB and 64 for Redis. A change restarts it. Default: its "
        "present limit, at first 256, 512 or 128",
        unit="",
    )
    cpu: float | None = setting(values.cores, None, "Cores. Default: its present limit, at first none", unit="")
    scheme: str = setting(
        _scheme, "", "The start of its URLs, such as `mysql+pymysql`. Default: `postgresql`, `mysql` or `redis`"
    )
    variables: Mapping[str, str] = setting(
        _part, {}, "More variables. Each gets `host`, `port`, `user`, `password`, `name` or `jdbc`.", hashed=False
    )
    further: Mapping[str, str] = setting(
        _name,
        {},
        "Up to 10 more databases on this PostgreSQL or MariaDB, by the variable that gets the URL: `{QUEUE_URL: "
        "queue}`. Names have a-z, 0-9 and `_`, but no hyphen.",
        hashed=False,
    )
    extensions: tuple[str, ...] = setting(
        values.listed(_extension), (), "For PostgreSQL: `postgis`, or `vector`, which needs version 17."
    )
    sort: str = setting(
        _language,
        "",
        "The language by which PostgreSQL sorts text, such as `en` or `de-AT`. Existing data needs an export and an "
        "import. Default: its present order, at first that of the bytes",
    )
    evict: bool | None = setting(
        values.yes,
        None,
        "Whether a full Redis deletes keys that have an expiry, as a cache should. Otherwise it rejects writes. "
        "Default: its present choice, at first `false`",
    )
    standby: bool | None = setting(
        values.yes,
        None,
        "For PostgreSQL: keep a synchronous copy on another host, which takes over by itself. Default: only while "
        "another application that shares the database asks for it",
        since=(0, 7),
    )
