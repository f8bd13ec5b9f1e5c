"""Write utopia.yaml: from settings, or from an application that runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

import yaml

from utopia.model.definition import databases, storing
from utopia.model.definition.application import Access, Application, Build, Database, File, Health, Process, Update
from utopia.model.definition.declaring import Group, Setting, declared, kind_of
from utopia.model.definition.labels import BACKUP, SETUP
from utopia.model.definition.settings import secrets
from utopia.model.definition.values import MAIN_PORT

Json = Mapping[str, Any]

_DEFAULTS, _HEALTH, _UPDATE = Application("", ""), Health(), Update()
_OF_PLATFORM = ("PORT", "BAMBOO_TCP_PORT", BACKUP, SETUP)  # variables that follow from other settings
# A new setting needs no entry, and comes last.
_ORDER = """name team owner image build command entrypoint user workdir hostname stop_signal port ports health
    docker_check cpu memory disk instances autoscale place update data files backup routes edge tcp private uses
    databases aliases callers config secrets release processes jobs labels"""


def text(settings: Json) -> str:
    """Return the text of a file with these settings, without empty ones."""
    return "".join(_entry(name, value) for name, value in _given(settings).items())


def _entry(name: str, value: Any) -> str:
    """Return one setting: variables and labels on lines of their own, all others on one line."""
    block = name in ("config", "files", "labels", "jobs", "processes")
    written = yaml.safe_dump(
        value, sort_keys=False, default_flow_style=not block, allow_unicode=True, width=10_000
    ).removesuffix("...\n")
    return f"{name}:\n" + "".join(f"  {line}\n" for line in written.splitlines()) if block else f"{name}: {written}"


def _given(settings: Json) -> dict[str, Any]:
    """Return the settings that are not empty. An empty `entrypoint` stays: it removes that of the image."""
    return {
        name: value
        for name, value in settings.items()
        if value not in (None, "", (), [], {}) or (name, value) == ("entrypoint", [])
    }


def settings_of(app: Application) -> dict[str, Any]:
    """Return the settings of a file that describes the application. Those with their default are left out."""
    access = {name: _given(asdict(each)) for name, each in app.secret_access.items()}
    page = app.edge.maintenance_page
    found = _of_process(
        app,
        build=_of_build(app.build) if app.build and not app.image else None,
        ports=app.written_ports,
        cpu=app.cpu if app.cpu_capped else None,
        update=_settings(app.update, extra=None if app.update.grow else app.update.extra),
        data=list(app.folders) if app.more_data else app.data,
        files={path: _of_file(each) for path, each in app.files.items()},
        routes=[_of_route(app, route) for route in app.routes],
        edge=_settings(app.edge, maintenance_page={"file": page.file} if page.file else page.text),
        uses=list(databases.other_uses(app)),
        databases={name: _of_database(app, each) for name, each in app.databases.items()},
        secrets=secrets.written(app.secrets, access),
        processes={name: _short(_of_process(each), "command") for name, each in app.processes.items()},
    )
    return {key: found[key] for key in _ORDER.split() if key in found} | found


def _settings(record: Any, /, **own: Any) -> dict[str, Any]:
    """Return the declared settings without defaults. `own`: those that are not simply the value of their field."""
    every = declared(record.__class__).items()
    return _given({key: own[key] if key in own else _value(each, getattr(record, key, None)) for key, each in every})


def _value(setting: Setting, value: Any) -> Any:
    if value is None or (value == setting.default and not setting.required):
        return None
    if not isinstance(group := setting.read, Group):
        return written.format(value) if (written := kind_of(setting.read).written) else storing.plain(value)
    if group.most:
        return {name: _short(_settings(each), group.short) for name, each in value.items()}
    return _short(_settings(value), group.short)


def _short(settings: Json, key: str) -> Any:
    """Return the short form if it says everything."""
    return settings[key] if list(settings) == [key] else settings


def _of_process(part: Application | Process, /, **own: Any) -> dict[str, Any]:
    if rule := part.autoscale:
        own |= {"instances": None if part.instances else 0, "autoscale": _settings(rule, min=rule.min)}
    return _settings(part, health=part.health and _short(_settings(part.health), "path"), **own)


def _of_database(app: Application, database: Database) -> Any:
    is_default = database == Database(database.engine, f"{app.name}-{database.engine}")
    is_alone = [each.name for each in app.databases.values()].count(database.name) == 1
    return database.engine if is_default and is_alone else _settings(database)


def _of_file(file: File) -> Any:
    more = {} if file.access == Access() else _given(asdict(file.access))
    more |= {key: value for key, value in (("without", list(file.without)), ("writable", file.writable)) if value}
    return {"source": file.source, **more} if more else file.source


def _of_route(app: Application, route: str) -> Any:
    return _settings(app.route_options[route], route=route) if route in app.route_options else route


def _of_build(build: Build) -> dict[str, Any]:
    sources = {name: _given(asdict(each)) for name, each in build.secrets.items()}
    return _settings(build, context=build.context, secrets=sources)


def from_marathon(document: Json, routes: Sequence[str] = ()) -> dict[str, Any]:
    """Return the settings of an application that `marathon` has defined. Settings with their default are left out."""
    _, team, name = document["id"].split("/")
    container, env = document["container"], document.get("env", {})
    ports = {each["name"]: each["containerPort"] for each in container.get("portMappings", ())}
    port = ports.pop(MAIN_PORT, None)
    parameters = container["docker"].get("parameters", ())
    hosts = [each["value"].partition(":")[0] for each in parameters if each["key"] == "add-host"]
    data = next((each["containerPath"] for each in container.get("volumes", ())), "")
    labels = document.get("labels", {})
    return {
        "name": name,
        "team": team,
        "owner": labels.get("UTOPIA_OWNER"),
        "image": container["docker"]["image"],
        "command": document.get("cmd") or document.get("args"),
        "port": port,
        "ports": ports,
        "health": _health(document.get("healthChecks") or (), port),
        "cpu": _unless(_DEFAULTS.cpu, document["cpus"]),
        "memory": _unless(_DEFAULTS.memory, int(document["mem"])),
        "disk": _unless(_DEFAULTS.disk, int(document.get("disk", 0))),
        "instances": _unless(_DEFAULTS.instances, document["instances"]),
        "place": _place(document.get("constraints") or (), data),
        "update": {} if data else _update(document),
        "data": data,
        "routes": list(routes),
        "tcp": int(env["BAMBOO_TCP_PORT"]) if "BAMBOO_TCP_PORT" in env else None,
        "uses": ["/".join(reversed(host.split("."))).removeprefix(f"{team}/") for host in dict.fromkeys(hosts)],
        "config": {key: value for key, value in env.items() if key not in _OF_PLATFORM},
        "labels": {key: value for key, value in labels.items() if not key.startswith("UTOPIA_")},
    }


def _unless(default: Any, value: Any) -> Any:
    return None if value == default else value


def _health(checks: Sequence[Json], port: int | None) -> Any:
    """Return the short form if it says everything."""
    if not checks:
        return None
    check = checks[0]
    found = {"path": check.get("path"), "command": check.get("command", {}).get("value")}
    found["every"] = _seconds(_HEALTH.every, check["intervalSeconds"])
    found["failures"] = _unless(_HEALTH.failures, check["maxConsecutiveFailures"])
    found["start"] = _seconds(_HEALTH.start, check["gracePeriodSeconds"])
    settings = {name: value for name, value in found.items() if value}
    if not settings and port is None:
        return {"tcp": True}
    return settings["path"] if list(settings) == ["path"] else settings


def _seconds(default: int, value: int) -> str | None:
    return None if value == default else f"{value}s"


def _place(constraints: Sequence[Sequence[str]], data: str) -> dict[str, Any]:
    names = [("host" if name == "hostname" else name, *rest) for name, *rest in constraints]
    apart = next((name for name, operator, *_ in names if operator == "UNIQUE"), "")
    only = {name: rest[0] for name, operator, *rest in names if operator == "IS" and not (data and name == "host")}
    return ({"apart": apart} if apart else {}) | ({"only": only} if only else {})


def _update(document: Json) -> dict[str, Any]:
    shares, stop = document["upgradeStrategy"], document.get("taskKillGracePeriodSeconds", _UPDATE.stop)
    extra = int(shares["maximumOverCapacity"] * max(document["instances"], 1) + 0.001)
    found = {} if extra == _UPDATE.extra else {"extra": extra}
    return found | ({} if stop == _UPDATE.stop else {"stop": f"{stop}s"})
