"""Turn an application into a definition for Marathon's API 1.11, and into its host names."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from utopia_lib.model.definition import (
    calls,
    command,
    container_setup,
    databases,
    labels,
    maintenance,
    previews,
    route_options,
    routes,
)
from utopia_lib.model.definition.application import Application, Health, ReleaseCommand, ScheduledJob
from utopia_lib.model.definition.declaring import walk
from utopia_lib.model.definition.values import MAIN_PORT
from utopia_lib.model.names import data_folder

Json = dict[str, Any]

# Forward signals to the application and remove its zombies. As process 1, most programs would ignore the stop signal.
_INIT = {"key": "init", "value": "true"}
_FIRST_CHECK = 1  # second after the start
_PARTS = 1_000_000  # precision of shares


def marathon(
    app: Application,
    image: str,
    *,
    instances: int | None = None,
    host: str = "",
    edges: Sequence[str] = (),
    domains: Sequence[str] = (),
    skips_entrypoint: bool = False,
    original_data: str = "",
    lasting_name: bool = False,
) -> Json:
    """Return the application for Marathon's API.

    `instances` replaces the number in the file. An application with `data` also needs the `host` that keeps it.
    One that `uses` others needs the addresses of the `edges`. Health checks need the `domains` of `host_names`.
    `skips_entrypoint`: the command runs instead of the image's ENTRYPOINT.
    `original_data`: the path of the folder that `data` had first, if that is not its first path now.
    `lasting_name`: with `data`, the host name is that of the application, unless it has `hostname`.
    """
    count = app.instances if instances is None else instances
    start = command.after(app.entrypoint, app.command, None if "PORT" in app.config else app.port)
    arguments = list(start.arguments)
    skips_entrypoint = skips_entrypoint or app.entrypoint is not None
    setup = container_setup.variable(app, original_data)
    entrypoint = [{"key": "entrypoint", "value": arguments.pop(0)}] if skips_entrypoint and arguments else []
    return {
        "id": f"/{app.id}",
        **({"args": arguments} if arguments else {}),
        "instances": count,
        "cpus": app.cpu,
        **({} if app.cpu_capped else {"resourceLimits": {"cpus": "unlimited"}}),
        "mem": app.memory,
        "disk": app.disk,
        "env": {**start.variables, **_variables(app), **_backup(app), **setup, **_secret_variables(app)},
        **({"secrets": _secrets(app)} if app.secrets or app.databases else {}),
        "labels": _labels(app, domains),
        "constraints": _constraints(app, host),
        "networks": [{"mode": "container/bridge"}],
        "container": {
            "type": "DOCKER",
            "docker": {
                "image": image,
                "parameters": [_INIT, *entrypoint, *_identity(app, lasting_name=lasting_name), *_hosts(app, edges)],
            },
            "portMappings": _ports(app),
            "volumes": _volumes(app),
        },
        "healthChecks": [_check(app, app.health)] if app.health else [],
        "taskKillGracePeriodSeconds": app.update.stop,
        "upgradeStrategy": upgrade_strategy(0 if app.data else app.update.extra, count),
    }


def host_names(app: Application, domains: Sequence[str]) -> tuple[str, ...]:
    """Return the routes of the application. The default is NAME.DOMAIN for each domain."""
    if app.port is None or app.private or (app.tcp and not app.routes):
        return ()
    return route_options.ordered(app) or tuple(f"{app.name}.{domain}" for domain in domains)


def health_host(app: Application, domains: Sequence[str] = ()) -> str:
    """Return the header Host of health checks: the first host name, or else the name for other applications."""
    if not domains or "localhost" in domains:  # users of a lab request this name, and so does `utopia run`
        domains = ("localhost",)
    own = route_options.to_main_port(app, host_names(app, domains))
    return routes.host(routes.example(own)) or internal_name(app.id)


def rule_routes(app: Application, among: Sequence[str]) -> list[str]:
    """Return the routes for the application's rule, which sends HTTP to `port`. Without any, it has no rule."""
    found = [route for route in among if route not in app.route_options]
    return found or ([internal_name(app.id)] if among and not app.tcp else [])


def edge_labels(app: Application) -> dict[str, str]:
    """Return the labels for our router. Plain host names need none: they are in a rule, which Bamboo reads, too."""
    edge = app.edge
    found = {
        labels.ROUTES: " ".join(route_options.labelled(app)),
        labels.ROUTE_OPTIONS: route_options.label(app),
        **{each.label: _label(value) for _, each, value in walk(edge) if each.label and value},
        **({labels.HTTPS_ONLY: "false"} if edge.plain_http else {}),
        labels.MAINTENANCE: maintenance.label(edge.maintenance_page) if edge.maintenance else "",
    }
    given = {name: value for name, value in found.items() if value}
    return {labels.ROUTES: "", **given} if given else {}


def _label(value: object) -> str:
    return labels.ON if value is True else " ".join(value) if isinstance(value, tuple) else str(value)


def internal_name(app_id: str) -> str:
    """Return the host name of TEAM/NAME for other applications: NAME.TEAM."""
    team, name = app_id.split("/")
    return f"{name}.{team}"


def upgrade_strategy(extra: int, instances: int) -> dict[str, float]:
    """Return the shares that start `extra` new instances first. With 0, one old instance stops first."""
    count = max(instances, 1)
    if extra:  # rounded up, because Marathon rounds the number of instances down
        return {"minimumHealthCapacity": 1.0, "maximumOverCapacity": min(1.0, -(-extra * _PARTS // count) / _PARTS)}
    return {"minimumHealthCapacity": (count - 1) * _PARTS // count / _PARTS, "maximumOverCapacity": 0.0}


def _labels(app: Application, domains: Sequence[str]) -> dict[str, str]:
    switches = {
        labels.OWN_VARIABLES: True,
        labels.SPREAD: not app.data,
        labels.AWAIT_EDGES: app.port is not None and not app.private,
        labels.GROW: app.update.grow and app.update.extra > 0 and not app.data,
        labels.ALONE: bool(app.data),
        labels.STOP_FIRST: app.update.extra == 0 and app.port is None and not app.data,
        labels.BACKUP: app.backup is not None,
        labels.AUTOSCALE: app.autoscale is not None,
    }
    found = dict(app.labels) | {name: labels.ON for name, is_on in switches.items() if is_on} | edge_labels(app)
    found |= calls.labels_of(app)
    if app.health and app.health.kind != "command":
        found[labels.HEALTH_HOST] = health_host(app, domains)
    if process := app.name.partition(".")[2]:
        found[labels.PROCESS] = process
    if app.preview:
        found[labels.PREVIEW] = app.preview.name
        found |= {labels.PREVIEW_PORT: str(app.preview.tcp)} if app.preview.tcp else {}
    if app.jobs:
        found[labels.JOBS] = json.dumps({name: _job(app, job) for name, job in app.jobs.items()}, sort_keys=True)
    return found | ({"UTOPIA_OWNER": app.owner} if app.owner else {})


def _variables(app: Application) -> dict[str, str]:
    """Return the environment variables. Both routers read the port of the edges from BAMBOO_TCP_PORT."""
    port = {"PORT": str(app.port)} if app.port else {}
    return port | dict(app.config) | databases.urls(app) | ({"BAMBOO_TCP_PORT": str(app.tcp)} if app.tcp else {})


def _backup(app: Application) -> dict[str, str]:
    """Return the variable from which the agent takes the backup command."""
    if app.backup is None:
        return {}
    folder, start = app.backup.folder.removeprefix(f"{app.data}/"), command.start(app.backup.command)
    return {labels.BACKUP: json.dumps({"args": start.arguments, "timeout": app.backup.timeout, "folder": folder})}


def _secrets(app: Application) -> Json:
    """Return where the scheduler finds each value. A definition never has the values."""
    owner = app.id.partition(".")[0]  # a worker has those of its application
    if parent := previews.parent(app):
        owner = previews.secret_owner(parent)
    sources = {name: f"/{owner}/{name}" for name in app.secrets} | databases.sources(app)
    return {name: {"source": source} for name, source in sources.items()}


def _secret_variables(app: Application) -> Json:
    return {name: {"secret": name} for name, path in app.secrets.items() if not path}


def run_of(app: Application, part: ReleaseCommand | ScheduledJob) -> Json:
    """Return how our scheduler starts and stops a command that runs once. Its `config` is private, and not in here."""
    entrypoint = app.entrypoint_of(part)
    start = command.after(entrypoint, part.command)
    return {
        "args": list(start.arguments),
        "env": dict(start.variables),
        **({} if entrypoint is None else {"skips_entrypoint": True}),
        **({"stop": part.update.stop} if part.update.stop else {}),
    }


def _job(app: Application, job: ScheduledJob) -> Json:
    return {
        **run_of(app, job),
        "cpus": job.cpu or app.cpu,
        "mem": job.memory or app.memory,
        "schedule": job.schedule,
        "timezone": job.timezone,
        "timeout": job.timeout,
        "retries": job.retries,
        "overlap": job.overlap,
    }


def _identity(app: Application, *, lasting_name: bool) -> list[Json]:
    """Return what replaces settings of the image. Programs such as RabbitMQ find their `data` by the host name."""
    given = {"hostname": app.hostname or (app.name if app.data and lasting_name else ""), "user": app.user}
    given |= {"workdir": app.workdir, "stop-signal": app.stop_signal}
    given["no-healthcheck"] = "" if app.docker_check else "true"
    return [{"key": key, "value": value} for key, value in given.items() if value]


def _hosts(app: Application, edges: Sequence[str]) -> list[Json]:
    """Return the names of used applications for the container's hosts file. Our scheduler replaces the addresses."""
    names = [internal_name(calls.full_name(app, used)) for used in app.uses]
    return [{"key": "add-host", "value": f"{name}:{edge}"} for name in names for edge in edges]


def _constraints(app: Application, host: str) -> list[list[str]]:
    apart = "hostname" if app.place.apart == "host" else app.place.apart
    only = {"hostname" if name == "host" else name: value for name, value in app.place.only.items()}
    if app.data and host:
        only["hostname"] = host
    return [*([[apart, "UNIQUE"]] if apart else []), *([name, "IS", value] for name, value in only.items())]


def _ports(app: Application) -> list[Json]:
    """Return the ports, with `port` first: routes and health checks use the first one."""
    named = ({MAIN_PORT: app.port} if app.port else {}) | dict(app.ports)
    return [
        {"containerPort": number, "hostPort": 0, "protocol": "udp" if name in app.udp else "tcp", "name": name}
        for name, number in named.items()
    ]


def _volumes(app: Application) -> list[Json]:
    data = [{"containerPath": app.data, "hostPath": data_folder(app.id), "mode": "RW"}] if app.data else []
    return [*data, *({"containerPath": path, "secret": name} for name, path in app.secrets.items() if path)]


def _check(app: Application, health: Health) -> Json:
    """Return a check. The scheduler runs those for HTTP and TCP: the agent would send them inside the container."""
    timing = {
        "gracePeriodSeconds": health.start,
        "intervalSeconds": health.every,
        "timeoutSeconds": health.answer_seconds,
        # 0 is no limit. A member of a pair fails its check for as long as it copies the primary.
        "maxConsecutiveFailures": 0 if labels.STANDBY in app.labels else health.failures,
    }
    if health.kind == "command":
        return {"protocol": "COMMAND", "command": {"value": health.command}, "delaySeconds": _FIRST_CHECK, **timing}
    if health.kind == "http":
        return {"protocol": "HTTP", "path": health.path, "portIndex": 0, **timing}
    return {"protocol": "TCP", "portIndex": 0, **timing}
