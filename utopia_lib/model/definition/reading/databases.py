"""Read and check `databases`."""

from __future__ import annotations

from dataclasses import replace

from utopia_lib.model import names
from utopia_lib.model.definition.application import Application, Database
from utopia_lib.model.definition.database_options import lacking
from utopia_lib.model.definition.databases import password_name
from utopia_lib.model.definition.declaring import Group
from utopia_lib.model.definition.reading.given import Given
from utopia_lib.model.definition.section import Section
from utopia_lib.model.definition.settings.databases import ENGINES, memory_of
from utopia_lib.model.definition.values import WrongError

_MOST_FURTHER = 10
_ONLY_FOR = {
    "further": ("postgres", "mariadb"),
    "extensions": ("postgres",),
    "sort": ("postgres",),
    "standby": ("postgres",),
    "evict": ("redis",),
}


def added(app: Application, top: Section) -> Application:
    """Return the application with its databases, which it also `uses`."""
    found: dict[str, Database] = {}
    for variable, given in Given(top, Group(Application)).each("databases", memory=_memory):
        if (database := _database(app, given)) is None:
            continue
        if wrong := _conflict(app, variable, database, found, is_named=given.section.has("name")):
            top.section("databases").reject(variable, wrong)
        found[variable] = database
    return replace(app, databases=found, uses=(*app.uses, *(each.name for each in found.values())))


def _memory(given: Given) -> int | None:
    return given.section.take("memory", memory_of(given["engine"]), None)


def _database(app: Application, given: Given) -> Database | None:
    section, engine = given.section, given["engine"]
    found: Database = given.record(name=given["name"] or f"{app.name}-{engine}")
    for key, engines in _ONLY_FOR.items():
        if section.has(key) and found.engine not in ("", *engines):
            section.reject(key, WrongError(f"the engine {' or '.join(engines)}"))
    if found.engine == "redis" and "jdbc" in found.variables.values():
        section.reject("variables", WrongError("no `jdbc`", why="Redis has no such URL"))
    if len(found.further) > _MOST_FURTHER:
        section.reject("further", WrongError(f"at most {_MOST_FURTHER} of them"))
    if found.engine == "postgres" and found.version and (needed := lacking(found, found.version)):
        section.reject("extensions", WrongError(f"`version: {needed[1]}`", why=f"only there, Debian has {needed[0]}"))
    section.close()
    if not engine:
        return None
    known = ENGINES[engine]
    if found.version not in ("", *known.versions):
        section.reject("version", WrongError(" or ".join(known.versions), why="Debian has these major versions"))
    return found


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
