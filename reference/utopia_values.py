"""Give each function that reads a value of utopia.yaml its JSON Schema.

The reader sees every scalar as text, but an editor does not. So a text may look like a number, and a number may have
quotes. Patterns must mean the same in Python and in JavaScript.
"""

from __future__ import annotations

import inspect
import json
import re
from collections.abc import Callable
from typing import Any

from reference.descriptions import Descriptions
from reference.schemas import Schema, nullable, record, type_names, typed
from utopia.model import names
from utopia.model.definition import calls, database_options, databases, reading_container, values


def _text(pattern: str, *also: type) -> Schema:
    unsigned = {"minimum": 0} if {int, float} & set(also) and not re.fullmatch(pattern, "-1") else {}
    return typed(str, *also, pattern=f"^({pattern})$", **unsigned)


def _whole(least: int, most: int) -> Schema:
    return typed(int, str, minimum=least, maximum=most, pattern="^[0-9]{1,9}$")


def _listed(one: Schema) -> Schema:
    return {**one, "type": ["array", *type_names(one)], "items": one}


def _named(pattern: str, value: Schema) -> Schema:
    return typed(dict, propertyNames={"pattern": f"^({pattern})$"}, additionalProperties=value)


NAME = _text(names.PATTERN, int, bool)
_APPLICATION = _text(f"({names.PATTERN}/)?{names.PATTERN}", int, bool)
_PORT = _whole(1, 65535) | {"pattern": "^[0-9]{1,9}(/([Tt][Cc]|[Uu][Dd])[Pp])?$"}
_SCALAR = typed(str, float, bool)
_TEXT = _text(r".*\S.*", float, bool)
_WORD = _text(r"[\w.-]{1,200}", float, bool)
_FOLDER = _text(r"(/[\w.-]+)+/?")
_TIME = _text("(?!0+[smh])[0-9]{1,5}[smh]")
_COMMAND = typed(str, list, float, bool, pattern=r"\S", minItems=1, items=_SCALAR)
_VARIABLE = values._VARIABLE.pattern
_OWN_VARIABLE = f"(?!MARATHON_|MESOS_|UTOPIA_|(BAMBOO_TCP_PORT|{values._LOADING.pattern})$){_VARIABLE}"
VARIABLE = _text(_OWN_VARIABLE)
_USER = _text(reading_container.USER, int, bool)
_ACCESS = {"owner": _USER, "mode": _text("(0o?)?[0-7]{3}", int) | {"exclusiveMaximum": 778}}
_FILE = record({"source": _text("[^/].*", float, bool), **_ACCESS}, ["source"]) | _text(r"[^/].*", dict, float, bool)
_SECRET = _named(_OWN_VARIABLE, nullable(record({"file": _FOLDER, **_ACCESS}, ["file"]))) | _text(
    _OWN_VARIABLE, dict, bool
)
_SOURCE = record({"env": _text(_VARIABLE, bool), "file": _TEXT}) | {"minProperties": 1, "maxProperties": 1}
_YES = typed(bool, str, pattern="^([Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee])$")
_HOST = "[A-Za-z0-9][A-Za-z0-9.-]*"
_ROUTE = _text(rf"(\*\.)?{_HOST}(/[\w.~-]+)*/?", float, bool)
_OF_ROUTE = {"port": _text("[a-z0-9-]+", int), "http2": _YES, "strip": _YES, "redirect": _text(f"{_HOST}/?", float)}
_LONG_ROUTE = {
    **record({"route": _ROUTE} | {key: nullable(each) for key, each in _OF_ROUTE.items()}, ["route"]),
    **_ROUTE,
    "type": ["object", *type_names(_ROUTE)],
}
# By module and name of the function. For those of `take_map`, it is the schema of the whole mapping.
_SCHEMAS: dict[str, Schema] = {
    "values.app_name": NAME | {"not": {"enum": list(values._IN_API)}},
    "values.application": _APPLICATION,
    "values.attribute": typed(dict, additionalProperties=_WORD),
    "values.build_argument": _named(_VARIABLE, _SCALAR),
    "values.build_secret": _named(r"\w[\w.-]{0,199}", _SOURCE),
    "values.command": _COMMAND,
    "values.cores": typed(float, str, minimum=0.01, exclusiveMaximum=10_000, pattern=r"^[0-9]{1,4}(\.[0-9]{1,3})?$"),
    "values.environments": typed(dict),
    "values.folder": _FOLDER,
    "values.image": _text(values._IMAGE.pattern, float, bool),
    "values.label": _named("(?!HAPROXY_|UTOPIA_).*", _SCALAR),
    "values.memory": _whole(8, 10_000_000),
    "values.name": NAME,
    "values.path": _text("/[!-~]{0,1000}"),
    "values.seconds": _TIME,
    "values.seconds_or_off": _text("0|[0-9]{1,5}[smh]", int) | {"exclusiveMaximum": 1},
    "values.shell_command": _COMMAND,
    "values.text": _TEXT,
    "values.variable": _named(_OWN_VARIABLE, _SCALAR),
    "values.word": _WORD,
    "values.yes": _YES,
    "database_options._extension": _text("|".join(database_options.EXTENSIONS)),
    "database_options._language": _text(database_options.LANGUAGE, bool),
    "database_options._name": _named(_OWN_VARIABLE, _text(database_options.NAME, bool)),
    "database_options._part": _named(_OWN_VARIABLE, _text("|".join(database_options.PARTS))),
    "database_options._scheme": _text(database_options.SCHEME, bool),
    "maintenance._file": _text("[^/].*", float, bool),
    "maintenance._text": _TEXT,
    "reading_autoscale._cpu": _text("([1-9]|[1-8][0-9]|90) ?%"),
    "reading_autoscale._requests": _text(r"(?=.*[1-9])[0-9]{1,6}(\.[0-9]{1,2})?(/s)?", float)
    | {"minimum": 0.01, "exclusiveMaximum": 1_000_000},
    "reading_backup.backup": _FOLDER,  # the lambda for `folder`
    "reading_backup._timeout": _TIME,
    "reading_calls.alias": _named(f"(?!localhost$){calls.HOST_NAME}", _APPLICATION),
    "reading_calls.caller": _APPLICATION,
    "reading_calls.port": _named(f"(?!{values.MAIN_PORT}$)[a-z][a-z0-9-]{{0,61}}[a-z0-9]", _PORT),
    "reading_canary.promote": _text("auto|manual"),
    "reading_canary.share": _text("0|([0-4]?[0-9]|50) ?%", int) | {"exclusiveMaximum": 1},
    "reading_container.entrypoint": typed(str, list, float, bool, items=_SCALAR),
    "reading_container.file": _named(r"(/[\w.-]+)+", _FILE),
    "reading_container.folders": _listed(_FOLDER) | {"minItems": 1, "maxItems": reading_container.MOST_FOLDERS},
    "reading_container.hostname": _text("[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?", float, bool),
    "reading_container.user": _USER,
    "reading_databases._engine": _text("|".join(databases.ENGINES)),
    "reading_edge._networks": _listed(_text(r"[0-9]{1,3}(\.[0-9]{1,3}){3}(/[0-9.]+)?")) | {"minItems": 1},
    "reading_edge.route_list": _listed(_ROUTE) | {"items": _LONG_ROUTE},
    "reading_runs._schedule": _text(r" *(\S+( +\S+){4}|@[A-Za-z]+) *"),
    "reading_runs._timezone": _text(r"[A-Za-z][\w+/-]*"),
    "reading_secrets.secrets": _listed(_SECRET),
}


def schema(read: Callable[..., Any], texts: Descriptions, default: Any = None) -> Schema:
    """Return a new schema for what a function reads, with the default as a file would have it."""
    name = f"{read.__module__.rpartition('.')[2]}.{read.__qualname__.partition('.')[0]}"
    given = inspect.getclosurevars(read).nonlocals
    if name == "values.whole":
        found = _whole(given["least"], given["most"])
    elif name == "values.listed":
        found = _listed(schema(given["read"], texts))
    else:
        found = json.loads(json.dumps(_SCHEMAS.get(name, {})))
    if not found:
        texts.report(f"reference/utopia_values.py: add the schema of `{name}`")
    if default in (None, "", (), {}):
        return found
    return found | {"default": _time(default) if "[smh]" in found.get("pattern", "") else default}


def _time(seconds: int) -> str:
    unit, size = next(pair for pair in (("h", 3600), ("m", 60), ("s", 1)) if seconds % pair[1] == 0)
    return f"{seconds // size}{unit}"
