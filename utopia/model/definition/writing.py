"""Write utopia.yaml: from settings, or from an application that runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

import yaml

from utopia.model.definition import databases, reading_secrets
from utopia.model.definition.application import (
    Access,
    Application,
    Autoscale,
    BackupCommand,
    Build,
    Database,
    Edge,
    File,
    Health,
    Process,
    ReleaseCommand,
    ScheduledJob,
    Update,
)
from utopia.model.definition.labels import BACKUP, SETUP
from utopia.model.definition.reading import WATCH
from utopia.model.definition.values import MAIN_PORT

Json = Mapping[str, Any]

_DEFAULTS, _HEALTH, _UPDATE = Application("", ""), Health(), Update()
_OF_PLATFORM = ("PORT", "BAMBOO_TCP_PORT", BACKUP, SETUP)  # variables that follow from other settings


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
    update = {
        "extra": None if app.update.grow else app.update.extra,
        "patience": _seconds(_UPDATE.patience, app.update.patience),
        "stop": _seconds(_UPDATE.stop, app.update.stop),
        "watch": _seconds(WATCH, app.update.watch),
        "canary": None if app.update.canary is None else f"{app.update.canary}%",
        "promote": app.update.promote,
        "compare": _seconds(_UPDATE.compare, app.update.compare),
    }
    access = {name: _given(asdict(each)) for name, each in app.secret_access.items()}
    settings = {
        "name": app.name,
        "team": app.team,
        "owner": app.owner,
        "image": app.image,
        "build": _of_build(app.build) if app.build and not app.image else None,
        "command": app.command if isinstance(app.command, str) else list(app.command),
        "entrypoint": None if app.entrypoint is None else list(app.entrypoint),
        "user": app.user,
        "hostname": app.hostname,
        "port": app.port,
        "ports": app.written_ports,
        "health": _of_health(app.health) if app.health else None,
        "cpu": app.cpu if app.cpu_capped else None,
        "memory": _unless(_DEFAULTS.memory, app.memory),
        "disk": _unless(_DEFAULTS.disk, app.disk),
        **_of_instances(app),
        "place": _given(asdict(app.place)),
        "update": _given(update),
        "data": list(app.folders) if app.more_data else app.data,
        "files": {path: _of_file(each) for path, each in app.files.items()},
        "backup": _of_part(app.backup) if app.backup else None,
        "routes": [_of_route(app, route) for route in app.routes],
        "edge": _of_edge(app.edge),
        "tcp": app.tcp,
        "private": app.private or None,
        "uses": list(databases.other_uses(app)),
        "databases": {name: _of_database(app, each) for name, each in app.databases.items()},
        "aliases": dict(app.aliases),
        "callers": list(app.callers),
        "config": dict(app.config),
        "secrets": reading_secrets.written(app.secrets, access),
        "release": _of_part(app.release) if app.release else None,
        "processes": {name: _of_part(each) for name, each in app.processes.items()},
        "jobs": {name: _of_part(each) for name, each in app.jobs.items()},
        "labels": dict(app.labels),
    }
    return _given(settings)


def _of_part(part: BackupCommand | ReleaseCommand | ScheduledJob | Process) -> Any:
    """Return the settings without defaults, or only the command if that says everything."""
    defaults = asdict(type(part)())
    settings = {name: value for name, value in asdict(part).items() if value != defaults[name]}
    settings["command"] = part.command if isinstance(part.command, str) else list(part.command)
    if "entrypoint" in settings:
        settings["entrypoint"] = list(settings["entrypoint"])
    if "update" in settings:
        own = _given(settings["update"])
        settings["update"] = {name: value if name == "extra" else f"{value}s" for name, value in own.items()}
    if "timeout" in settings:
        settings["timeout"] = f"{settings['timeout']}s"
    if isinstance(part, Process) and part.health:
        settings["health"] = _of_health(part.health)
    if isinstance(part, Process):
        settings = _given(settings | _of_instances(part))
    return settings["command"] if list(settings) == ["command"] else settings


def _of_instances(part: Application | Process) -> dict[str, Any]:
    if (rule := part.autoscale) is None:
        return {"instances": _unless(_DEFAULTS.instances, part.instances)}
    written = {
        "cpu": rule.cpu and f"{rule.cpu}%",
        "requests": rule.requests and f"{rule.requests:.8g}/s",
        "down_after": _seconds(Autoscale().down_after, rule.down_after),
    }
    return {"instances": None if part.instances else 0, "autoscale": _given(asdict(rule) | written)}


def _of_database(app: Application, database: Database) -> Any:
    is_default = database == Database(database.engine, f"{app.name}-{database.engine}")
    is_alone = [each.name for each in app.databases.values()].count(database.name) == 1
    settings = asdict(database) | {"extensions": list(database.extensions)}
    return database.engine if is_default and is_alone else _given(settings)


def _of_file(file: File) -> Any:
    return file.source if file.access == Access() else {"source": file.source, **_given(asdict(file.access))}


def _of_route(app: Application, route: str) -> Any:
    if route not in app.route_options:
        return route
    return {"route": route} | {name: value for name, value in asdict(app.route_options[route]).items() if value}


def _of_edge(edge: Edge) -> dict[str, Any]:
    settings = asdict(edge) | {"allow": list(edge.allow), "timeout": edge.timeout and f"{edge.timeout}s"}
    page = edge.maintenance_page
    settings["maintenance_page"] = {"file": page.file} if page.file else page.text
    return {name: value for name, value in settings.items() if value}


def _of_build(build: Build) -> dict[str, Any]:
    return _given(asdict(build) | {"secrets": {name: _given(asdict(each)) for name, each in build.secrets.items()}})


def _of_health(health: Health) -> Any:
    """Return the short form if it says everything."""
    timing = {
        "every": _seconds(_HEALTH.every, health.every),
        "failures": _unless(_HEALTH.failures, health.failures),
        "start": _seconds(_HEALTH.start, health.start),
    }
    settings = _given({"path": health.path, "command": health.command, **timing})
    return health.path if list(settings) == ["path"] else settings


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
