"""Read `databases` of utopia.yaml."""

from __future__ import annotations

from dataclasses import replace

from utopia.base.suggestions import nearest
from utopia.model import names
from utopia.model.definition import database_options, values
from utopia.model.definition.application import Application, Database
from utopia.model.definition.databases import ENGINES, password_name
from utopia.model.definition.items import Item
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

_MOST = 10
_OTHER_NAMES = {"pg": "postgres", "psql": "postgres", "mysql": "mariadb", "valkey": "redis"}


def added(app: Application, top: Section) -> Application:
    """Return the application with its databases, which it also `uses`."""
    found: dict[str, Database] = {}
    for variable, section in top.sections("databases", _MOST, short="engine", of_variables=True):
        if (database := _database(app, section)) is None:
            continue
        if wrong := _conflict(app, variable, database, found, is_named=section.has("name")):
            top.section("databases").reject(variable, wrong)
        found[variable] = database
    return replace(app, databases=found, uses=(*app.uses, *(each.name for each in found.values())))


def _database(app: Application, section: Section) -> Database | None:
    engine = section.take_required("engine", _engine, "postgres")
    least = min(each.least_memory for name, each in ENGINES.items() if engine in ("", name))
    found = Database(
        engine=engine,
        name=section.take("name", values.app_name, "") or f"{app.name}-{engine}",
        version=section.take("version", values.word, ""),
        memory=section.take("memory", values.whole(least, 10_000_000, "MiB"), None),
        cpu=section.take("cpu", values.cores, None),
    )
    found = database_options.added(found, section)
    section.close()
    if not engine:
        return None
    known = ENGINES[engine]
    if found.version not in ("", *known.versions):
        section.reject("version", WrongError(" or ".join(known.versions), why="Debian has these major versions"))
    return found


def _engine(item: Item) -> str:
    given = item.content if isinstance(item.content, str) else ""
    if given in ENGINES:
        return given
    needs = f"one of: {', '.join(ENGINES)}"
    if "://" in given:
        raise WrongError(needs, why="the URL of a database elsewhere belongs in `secrets`", private=True)
    if ":" in given:
        raise WrongError(needs, why="a version is written as {engine: postgres, version: 17}")
    raise WrongError(needs, fix=_OTHER_NAMES.get(given.lower()) or nearest(given.lower(), ENGINES))


def _conflict(
    app: Application, variable: str, database: Database, earlier: dict[str, Database], *, is_named: bool
) -> WrongError | None:
    taken = {name for other, each in earlier.items() for name in (other, *each.variables, *each.further)}
    for name in (variable, *database.variables, *database.further):
        is_set = name in (*app.secrets, "PORT") or any(name in part.config for part in app.parts.values())
        if is_set or name in taken:
            needs = f"no {name} in `config`, `secrets` or `port`" if is_set else f"{name} only once in `databases`"
            return WrongError(needs, why="the variable would have two values")
        taken.add(name)
    if password_name(variable) in app.secrets:
        return WrongError(f"no {password_name(variable)} in `secrets`", why="this name stands for its password")
    if database.name == app.name:
        return WrongError("another `name`", why="a database is an application of its own")
    if app.name and not names.is_label(database.name):
        return WrongError("a `name`", why="the default, APPLICATION-ENGINE, has more than 63 characters")
    for other, each in earlier.items():
        alike = replace(each, scheme=database.scheme, variables=database.variables, further=database.further)
        if each.name == database.name and (alike != database or not is_named):
            why = f"{other} is {each.name} already; to share it, write the same `name` and settings for both"
            return WrongError(f"a `name` of its own, as in {{engine: {database.engine}, name: second}}", why=why)
    return None
