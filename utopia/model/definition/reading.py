"""Read utopia.yaml into an Application. All errors are reported at once."""

from __future__ import annotations

from collections.abc import Mapping

from utopia.model.definition import (
    conflicts,
    generated_secrets,
    processes,
    projects,
    reading_autoscale,
    reading_backup,
    reading_calls,
    reading_canary,
    reading_container,
    reading_databases,
    reading_edge,
    reading_runs,
    reading_secrets,
    values,
)
from utopia.model.definition.application import Application, Build, Health, Place, Process, Update
from utopia.model.definition.environments import FIXED, idle_removals, merged
from utopia.model.definition.finding import DefinitionError, Finding
from utopia.model.definition.items import Item, parse
from utopia.model.definition.section import Section
from utopia.model.definition.values import WrongError

_DEFAULTS, _HEALTH, _UPDATE = Application("", ""), Health(), Update()
WATCH = 30  # seconds of `update.watch` in a file without it
MOST_PROCESSES = 20
_ATTRIBUTES = {"hostname": "host"}  # Marathon's word -> ours
_SAME = "to be removed: it is the same in all environments"


def read(text: str, path: str, environment: str) -> Application:
    """Return the application as it is in this environment. Raise DefinitionError with every finding."""
    application, findings = _read(parse(text, path), environment)
    if findings:
        raise DefinitionError(path, findings)
    return application


def identity(text: str, path: str) -> str:
    """Return TEAM/NAME. Other settings may be wrong. Raise DefinitionError."""
    findings: list[Finding] = []
    top = Section(parse(text, path), findings, {})
    team, name = top.take_required("team", values.name, "shop"), top.take_required("name", values.app_name, "cart")
    project = top.take("project", values.name, "")
    if findings:
        raise DefinitionError(path, findings)
    return f"{team}/{projects.member(project, name)}"


def check(text: str, path: str) -> list[str]:
    """Check the file for every environment that it names, and return their names. Raise DefinitionError."""
    document = parse(text, path)
    names = ["", *_names(document)]
    found = dict.fromkeys(finding for name in names for finding in _read(document, name)[1])
    if found:
        raise DefinitionError(path, list(found))
    return names[1:]


def warnings(text: str, path: str, environment: str) -> list[Finding]:
    """Return the settings that have no effect in this environment, or contradict others. Raise DefinitionError."""
    document = parse(text, path)
    application, errors = _read(document, environment)
    found = list(idle_removals(document, environment))
    if not any(error.key in ("port", "routes", "health.path", "health.command") for error in errors):
        found += conflicts.find(application, merged(document, environment))  # these would only repeat such errors
    return sorted(found, key=lambda finding: finding.line)


def environment_names(text: str, path: str) -> list[str]:
    """Return the environments that the file has settings for. Raise DefinitionError."""
    return _names(parse(text, path))


def _names(document: Item) -> list[str]:
    every = document.content.get("environments") if isinstance(document.content, dict) else None
    return list(every.content) if every and isinstance(every.content, dict) else []


def _read(document: Item, environment: str) -> tuple[Application, list[Finding]]:
    findings: list[Finding] = []
    no_command: str | tuple[str, ...] = ()
    lines: dict[str, int] = {}
    if not isinstance(document.content, dict):
        needs = "settings, for example name: cart"
        return Application("", ""), [Finding(document.line, "", str(document), needs, fix="utopia init")]
    top = Section(merged(document, environment), findings, lines)
    project = top.take("project", values.name, "")
    port = top.take("port", values.whole(1, 65535), None)
    ports = top.take_map("ports", reading_calls.port)
    no_secrets: dict[str, str] = {}
    no_folders: tuple[str, ...] = ()
    application = Application(
        name=top.take_required("name", values.app_name, "cart"),
        team=top.take_required("team", values.name, "shop"),
        owner=top.take("owner", values.text, ""),
        image=top.take("image", values.image, ""),
        build=_build(top),
        command=top.take("command", values.command, no_command),
        entrypoint=top.take("entrypoint", reading_container.entrypoint, None),
        user=top.take("user", reading_container.user, ""),
        hostname=top.take("hostname", reading_container.hostname, ""),
        port=port,
        ports={name: number for name, (number, _) in ports.items()},
        udp=tuple(sorted(name for name, (_, is_udp) in ports.items() if is_udp)),
        health=_health(top.section("health", short="path"), has_port=top.has("port")),
        cpu=top.take("cpu", values.cores, _DEFAULTS.cpu),
        cpu_capped=top.has("cpu"),
        memory=top.take("memory", values.memory, _DEFAULTS.memory),
        disk=top.take("disk", values.whole(0, 100_000_000, "MiB"), _DEFAULTS.disk),
        instances=top.take("instances", values.whole(0, values.MOST_INSTANCES), _DEFAULTS.instances),
        place=_place(top.section("place")),
        update=_update(top.section("update")),
        data=(data := next(iter(folders := top.take("data", reading_container.folders, no_folders)), "")),
        more_data=folders[1:],
        files=top.take_map("files", reading_container.file),
        routes=top.take("routes", reading_edge.route_list, ()),
        edge=reading_edge.edge(top),
        tcp=top.take("tcp", values.whole(*values.TCP_PORTS), None),
        private=top.take("private", values.yes, False),
        uses=top.take("uses", values.listed(values.application), ()),
        aliases=top.take_map("aliases", reading_calls.alias),
        callers=top.take("callers", values.listed(reading_calls.caller), ()),
        config=top.take_map("config", values.variable),
        labels=top.take_map("labels", values.label),
        secrets=(secrets := top.take("secrets", reading_secrets.secrets, no_secrets)),
        secret_access=top.take("secrets", reading_secrets.access, {}) if secrets else {},
        release=reading_runs.release(top),
        jobs=reading_runs.jobs(top),
        processes={name: _process(each) for name, each in top.sections("processes", MOST_PROCESSES, short="command")},
        backup=reading_backup.backup(top, data),
        lines=lines,
    )
    application = reading_edge.with_route_options(application, top)
    application = reading_databases.added(application, top)
    application = reading_autoscale.added(application, top)
    _check_environments(top)
    top.close()
    _check_together(application, top)
    reading_canary.check(application, top)
    reading_container.check(application, top)
    generated_secrets.check_label(application, top)
    projects.check_label(application, project, top, document)
    return projects.placed(reading_calls.checked(application, top), project, application), findings


def _build(top: Section) -> Build | None:
    section = top.section("build", short="context")
    build = Build(
        context=section.take("context", values.text, "."),
        dockerfile=section.take("dockerfile", values.text, ""),
        target=section.take("target", values.word, ""),
        args=section.take_map("args", values.build_argument),
        secrets=section.take_map("secrets", values.build_secret, private=True),
    )
    section.close()
    return build if top.has("build") else None


def _health(section: Section, *, has_port: bool) -> Health | None:
    """Return None for a worker that names no check."""
    path = section.take("path", values.path, "")
    tcp = section.take("tcp", values.yes, False)
    command = section.take("command", values.shell_command, "")
    if (bool(path), tcp, bool(command)).count(True) > 1:
        section.reject("path" if path else "tcp", WrongError("one check: path, tcp or command"))
    if path and not has_port:
        section.reject("path", WrongError("`port`, too", why="the health check sends a request to it", fix=""))
    health = Health(
        kind="http" if path else "command" if command else "tcp",
        path=path,
        command=command,
        every=section.take("every", values.seconds, _HEALTH.every),
        failures=section.take("failures", values.whole(1, 1000), _HEALTH.failures),
        start=section.take("start", values.seconds, _HEALTH.start),
    )
    section.close()
    return None if health.kind == "tcp" and not has_port else health


def _process(section: Section) -> Process:
    process = Process(
        command=section.take_required("command", values.command, "./worker"),
        instances=section.take("instances", values.whole(0, values.MOST_INSTANCES), _DEFAULTS.instances),
        cpu=section.take("cpu", values.cores, None),
        memory=section.take("memory", values.memory, None),
        health=_health(section.section("health", short="command"), has_port=False),
        entrypoint=section.take("entrypoint", reading_container.entrypoint, None),
        config=section.take_map("config", values.variable),
        update=reading_container.own_update(section, rolls=True),
    )
    process = reading_autoscale.added(process, section)
    section.close()
    return process


def _place(section: Section) -> Place:
    apart, only = section.take("apart", values.word, ""), section.take_map("only", values.attribute)
    section.close()
    return Place(_ATTRIBUTES.get(apart, apart), {_ATTRIBUTES.get(name, name): value for name, value in only.items()})


def _update(section: Section) -> Update:
    update = Update(
        extra=section.take("extra", values.whole(0, 10_000), _UPDATE.extra),
        patience=section.take("patience", values.seconds, _UPDATE.patience),
        stop=section.take("stop", values.seconds, _UPDATE.stop),
        grow=not section.has("extra"),
        watch=section.take("watch", values.seconds_or_off, WATCH),
        canary=section.take("canary", reading_canary.share, None),
        promote=section.take("promote", reading_canary.promote, _UPDATE.promote),
        compare=section.take("compare", values.seconds, _UPDATE.compare),
    )
    section.close()
    return update


def _check_together(application: Application, top: Section) -> None:
    """Check settings that depend on each other."""
    if top.has("image") and top.has("build"):
        top.reject("image", WrongError("no `build`", why="a release has one image: this one, or the one that is built"))
    if application.data and application.instances > 1:
        why = "`data` stays on one host, and two instances would write to it"
        top.reject("instances", WrongError("1 or 0", why=why))
    for key, value in (("routes", application.routes), ("tcp", application.tcp)):
        if value and not top.has("port"):
            top.reject(key, WrongError("`port`, too", why="requests go to this port of the application"))
    for name, path in application.secrets.items():
        if not path and (name in application.config or (name == "PORT" and application.port)):
            why = f"the variable {name} would have two values"
            top.reject("secrets", WrongError(f"no {name} in `config` or `port`", why=why, private=True))
    if processes.MAIN in application.processes:
        why = f"{processes.MAIN} is the main process: its `command` and `port` stand at the top of the file"
        top.section("processes").reject(processes.MAIN, WrongError("another name", why=why))
    if application.data and application.processes:
        top.reject("processes", WrongError("no `data`", why="only one instance may write to the folder"))


def _check_environments(top: Section) -> None:
    differences: Mapping[str, Item] = top.take("environments", values.environments, {})
    for name, item in differences.items():
        for key in FIXED:
            if isinstance(item.content, dict) and key in item.content:
                top.reject_item(f"environments.{name}.{key}", item.content[key], WrongError(_SAME))
