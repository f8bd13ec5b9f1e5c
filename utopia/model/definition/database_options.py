"""Read the settings of a database beyond its engine, name and size."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace

from utopia.model.definition import values
from utopia.model.definition.application import Database
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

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
_MOST_FURTHER = 10
_ONLY_FOR = {
    "further": ("postgres", "mariadb"),
    "extensions": ("postgres",),
    "sort": ("postgres",),
    "evict": ("redis",),
}


def added(database: Database, section: Section) -> Database:
    """Return the database with these settings."""
    found = replace(
        database,
        scheme=section.take("scheme", _scheme, ""),
        variables=section.take_map("variables", _part),
        further=section.take_map("further", _name),
        extensions=section.take("extensions", values.listed(_extension), ()),
        sort=section.take("sort", _language, ""),
        evict=section.take("evict", values.yes, None),
    )
    for key, engines in _ONLY_FOR.items():
        if section.has(key) and found.engine not in ("", *engines):
            section.reject(key, WrongError(f"the engine {' or '.join(engines)}"))
    if found.engine == "redis" and "jdbc" in found.variables.values():
        section.reject("variables", WrongError("no `jdbc`", why="Redis has no such URL"))
    if len(found.further) > _MOST_FURTHER:
        section.reject("further", WrongError(f"at most {_MOST_FURTHER} of them"))
    if found.engine == "postgres" and found.version and (needed := lacking(found, found.version)):
        section.reject("extensions", WrongError(f"`version: {needed[1]}`", why=f"only there, Debian has {needed[0]}"))
    return found


def lacking(database: Database, version: str) -> tuple[str, str] | None:
    """Return a wanted extension that this version lacks, and the first version that has it."""
    return next(
        ((name, min(EXTENSIONS[name])) for name in database.extensions if version not in EXTENSIONS[name]), None
    )


def by_server(databases: Iterable[Database]) -> dict[str, Database]:
    """Return one for each name, with the further databases of all that share it."""
    found: dict[str, Database] = {}
    for each in databases:
        found[each.name] = replace(each, further={**found.get(each.name, each).further, **each.further})
    return found


def _scheme(item: Item) -> str:
    return _matching(item, SCHEME, "the start of a URL without ://, such as postgresql+asyncpg; JDBC is in `variables`")


def _part(key: str, item: Item) -> str:
    values.variable(key, Item(0, ""))
    return _matching(item, "|".join(PARTS), f"one of: {', '.join(PARTS)}")


def _name(key: str, item: Item) -> str:
    values.variable(key, Item(0, ""))
    return _matching(item, NAME, "a name of a-z, 0-9 and '_', but not app or a database of the server itself")


def _extension(item: Item) -> str:
    if isinstance(item.content, str) and item.content in EXTENSIONS:
        return item.content
    why = "an application creates trusted ones, such as pg_trgm, itself"
    raise WrongError(" or ".join(EXTENSIONS), why=why, fix="vector" if item.content == "pgvector" else "")


def _language(item: Item) -> str:
    fix = str(item).partition(".")[0].replace("_", "-")
    return _matching(item, LANGUAGE, "a language, such as en or de-AT", fix)


def _matching(item: Item, pattern: str, needs: str, fix: str = "") -> str:
    if isinstance(item.content, str) and re.fullmatch(pattern, item.content):
        return item.content
    raise WrongError(needs, fix=fix, private="@" in str(item.content))  # a whole URL has a password
