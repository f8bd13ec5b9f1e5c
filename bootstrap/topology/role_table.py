"""Read the role table roles.yaml. pillar/README.md explains its keys."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cache
from typing import Any

from bootstrap.base import paths
from bootstrap.topology import pure_yaml
from bootstrap.topology.fields import Fields
from bootstrap.topology.finding import FileFinding, unknown
from bootstrap.topology.model import Addition, Door, Page, Password, Port, Provider, Requirements, Role, Site

_ROW = (  # by the sections of pillar/README.md
    *("summary", "components", "artifacts", "providers", "needs", "after", "beside", "counts", "added", "requires"),
    *("ports", "callers", "connections", "tls", "certificate", "site", "pages"),
    *("health", "probe", "unasked", "restart", "leader", "stop", "worker", "units"),
    *("secrets", "passwords", "doors", "tree", "recovery", "folders", "carry", "wipe"),
)
MAJORITY, FORWARDING, _STANDBY = _LEADERS = ("majority", "forwarding", "standby")
_PROVIDER = ("components", "restart", "secrets", "artifacts", "tls", "with")
_REQUIRES = ("memory", "disk", "data", "run", "modules", "map_count", "open_files", "swap", "compact")
_NAME = re.compile(r"[a-z][a-z0-9-]*")
_PORT = re.compile(r"([0-9]{1,5})/(tcp|udp)")
_AT_ONCE = re.compile(r"[1-9][0-9]*|([1-9]|[1-9][0-9]|100)%")
_WIPED = re.compile(r"/?\w[\w.-]*(/\w[\w.-]*)+")  # no whole folder of a setting: it may be shared, or a mount point


def read(file: str, data: Any, findings: list[FileFinding]) -> dict[str, Role]:
    """Return every row that could be understood, and add findings for the rest."""
    top = Fields(file, (), data, findings, fix="write roles: and a row per role below it")
    top.only("roles")
    rows = top.section("roles")
    fields = {name: Fields(file, ("roles", name), raw, findings) for name, raw in rows.items()}
    return {name: row(name, each) for name, each in fields.items() if each.understood}


@cache
def shipped() -> Mapping[str, Role]:
    """Return our table, for facts that are the same in all environments. `config.check` reports its errors."""
    return read("roles.yaml", pure_yaml.read(paths.PILLAR / "roles.yaml", "roles.yaml").data, [])


def having(condition: Callable[[Role], object]) -> tuple[str, ...]:
    """Return the roles whose row meets the condition, in the order of the table."""
    return tuple(name for name, role in shipped().items() if condition(role))


def majorities() -> tuple[str, ...]:
    """Return the roles that stop without a majority of their members."""
    return having(lambda role: role.leader == MAJORITY)


def stopping(names: Collection[str]) -> list[str]:
    """Return those of these roles that have the key `stop`, in its order."""
    return sorted(having(lambda role: role.stop and role.name in names), key=lambda name: shipped()[name].stop or 0)


def row(name: str, fields: Fields) -> Role:
    """Return one row, as far as it can be understood."""
    fields.only(*_ROW)
    if not _NAME.fullmatch(name):
        fields.add("", None, f"not a name for a role: {name}", "lower-case letters, digits and hyphens, a letter first")
    components = fields.texts("components")
    providers = tuple(_providers(fields))
    alone = not providers or not all(provider.components for provider in providers)
    if not components and not fields.raw.get("components") and alone:
        fields.add("components", None, "a role without components does nothing", "add components: [...]")
    ports = dict(_ports(fields))
    site, tls = _site(fields, ports), _among(fields, "tls", fields.texts("tls"), ports)
    safe = (*tls, site.port.name) if site else tls
    doors = tuple(
        Door(name, port, own.text(port) or "/", port in safe) for port, own in _by_port(fields, "doors", ports)
    )
    health, folders = _record(fields, "health", ("port", "ready"), ("leads",)), fields.inner("folders")
    _among(fields, "health", [health.get("port")], safe, "TLS port")
    if health and "leader" in fields.raw and "leads" not in health:
        fields.add("health", None, "cannot find the leader", "add leads: a path that answers 200 only there")
    recovery = _among(fields, "recovery", fields.texts("recovery"), ("stop", "rejoin"), "step")
    if "stop" in recovery and not fields.raw.get("stop"):
        fields.add("stop", None, "is missing", "add the place of the role in the order of stopping")
    carried = fields.inner("carry")
    return Role(
        name=name,
        summary=fields.text("summary", required="say in a few words what the role is for") or "",
        components=components,
        needs=fields.texts("needs"),
        after=fields.texts("after"),
        beside=fields.texts("beside"),
        counts=tuple(_counts(fields)),
        ports=tuple(filter(None, ports.values())),
        callers={port: own.texts(port) for port, own in _by_port(fields, "callers", ports)},
        connections={port: own.whole(port) or 0 for port, own in _by_port(fields, "connections", ports)},
        probe=fields.text("probe") or (name if health else None),
        restart=dict(_restart(fields)),
        secrets=fields.texts("secrets"),
        providers=providers,
        artifacts=fields.texts("artifacts"),
        pages=tuple(_pages(fields, ports)),
        site=site,
        names=fields.texts("certificate"),
        requires=_requires(fields.inner("requires", *_REQUIRES)),
        added=_record(fields, "added", ("by", "to", "when"), ("or",)),
        always_tls=tls,
        health=health,
        unasked=fields.text("unasked") or "",
        leader="".join(_among(fields, "leader", [fields.text("leader")], _LEADERS, "kind")),
        stop=fields.whole("stop"),
        worker=fields.flag("worker"),
        units=fields.texts("units"),
        tree=_record(fields, "tree", ("path", "login")),
        recovery=recovery,
        passwords=dict(_passwords(fields, doors)),
        folders={key: _record(folders, key, ("has",), ("unit", "overridden_by", "default")) for key in folders.raw},
        wipe=dict(_wipe(fields.inner("wipe"))),
        carry={component: carried.texts(component) for component in carried.raw},
    )


def _among(
    fields: Fields, key: str, names: Collection[str | None], known: Collection[str], kind: str = "port"
) -> tuple[str, ...]:
    """Return the known ones of the names under `key`, and report the others."""
    for name in names:
        if name is not None and name not in known:
            fields.findings.append(unknown(fields.file, (*fields.keys, key), name, known, kind=kind, of="this role"))
    return tuple(name for name in names if name and name in known)


def _record(fields: Fields, key: str, required: Collection[str], optional: Collection[str] = ()) -> dict[str, str]:
    """Return the texts under `key`, or {} if it is missing or incomplete."""
    own = fields.inner(key, *required, *optional)
    fix = "add it; pillar/README.md explains it" if key in fields.raw and own.understood else ""
    texts = {name: own.text(name, required=fix if name in required else "") for name in (*required, *optional)}
    return {name: text for name, text in texts.items() if text} if all(map(texts.get, required)) else {}


def _each(fields: Fields, key: str, *known: str) -> Iterator[tuple[str, Fields]]:
    """Yield each name under `key`, with its own fields."""
    section = fields.inner(key)
    return ((name, section.inner(name, *known)) for name in section.raw)


def _passwords(fields: Fields, doors: tuple[Door, ...]) -> Iterator[tuple[str, Password]]:
    for name, own in _each(fields, "passwords", "user", "gap", "alternates"):
        user = own.text("user") or ""
        yield name, Password(user, doors if user else (), own.text("gap") or "", own.flag("alternates"))


def _wipe(own: Fields) -> Iterator[tuple[str, tuple[str, ...]]]:
    for component in own.raw:
        found = own.texts(component)
        if wrong := [path for path in found if not _WIPED.fullmatch(path)]:
            own.add(component, wrong, "is not safe to delete", "write /FOLDER/NAME or SETTING/NAME")
        yield component, found


def _requires(own: Fields) -> Requirements:
    disk = own.inner("disk")
    return Requirements(
        memory=own.whole("memory") or 0,
        disk={path: disk.whole(path) or 0 for path in disk.raw},
        data=own.texts("data"),
        run=own.texts("run"),
        modules=own.texts("modules"),
        map_count=own.whole("map_count") or 0,
        open_files=own.whole("open_files") or 0,
        swap=own.flag("swap") if "swap" in own.raw else True,
        compact=own.whole("compact") or 0,
    )


def _providers(fields: Fields) -> Iterator[Provider]:
    """Yield the providers: a list of names, or a mapping with the additions of each."""
    if not isinstance(fields.raw.get("providers"), Mapping):
        yield from (Provider(name) for name in fields.texts("providers"))
        return
    for name, own in _each(fields, "providers", *_PROVIDER):
        yield Provider(
            name=name,
            components=own.texts("components"),
            restart=dict(_restart(own)),
            secrets=own.texts("secrets"),
            artifacts=own.texts("artifacts"),
            tls=own.texts("tls"),
            additions=tuple(_additions(own)),
        )


def _additions(fields: Fields) -> Iterator[Addition]:
    for role, own in _each(fields, "with", "components", "restart"):
        components = own.texts("components")
        if not components:
            own.add("components", None, f"adds nothing beside {role}", "add components: [...]")
        yield Addition(role, components, dict(_restart(own)))


def _counts(fields: Fields) -> Iterator[int]:
    value = fields.raw.get("counts")
    if value is None:
        return
    if not isinstance(value, list) or not value or not all(type(item) is int and item > 0 for item in value):
        fix = "write something like [1, 3, 5], or leave it out"
        fields.add("counts", value, "must be a list of whole numbers above 0", fix)
        return
    yield from sorted(value)


def _ports(fields: Fields) -> Iterator[tuple[str, Port | None]]:
    """Yield a malformed port as None, so that its uses are no further errors."""
    for name, text in fields.section("ports").items():
        match = _PORT.fullmatch(text) if isinstance(text, str) else None
        if match and 1 <= int(match[1]) <= 65535:
            yield name, Port(name, int(match[1]), match[2])
        else:
            example = f"{text}/tcp" if type(text) is int else "2181/tcp"
            fields.inner("ports").add(name, text, "not a port", f"write number/protocol, such as {example}")
            yield name, None


def _by_port(fields: Fields, key: str, ports: Collection[str]) -> Iterator[tuple[str, Fields]]:
    """Yield each port that the section names, and the section."""
    own = fields.inner(key)
    return ((port, own) for port in own.raw if _among(own, port, [port], ports))


def _restart(fields: Fields) -> Iterator[tuple[str, str]]:
    for service, at_once in fields.section("restart").items():
        if isinstance(at_once, str) and _AT_ONCE.fullmatch(at_once):
            yield service, at_once
        else:
            fix = 'write a number such as "1", or a share such as "10%", with quotes'
            fields.inner("restart").add(service, at_once, "not a number of nodes", fix)


def _port(own: Fields, ports: Mapping[str, Port | None]) -> Port | None:
    found = _among(own, "port", [own.text("port", required="name one of the role's ports")], ports)
    return ports[found[0]] if found else None


def _site(fields: Fields, ports: Mapping[str, Port | None]) -> Site | None:
    """Return the host name of the role at the edge, if the row has one."""
    if "site" not in fields.raw:
        return None
    own = fields.inner("site", "name", "port", "health")
    name = own.text("name", required="add the first part of the host name, such as utopia")
    health = own.text("health", required="add the path that answers 200, such as /health")
    port = _port(own, ports)
    return Site(name, port, health) if name and port and health else None


def _pages(fields: Fields, ports: Mapping[str, Port | None]) -> Iterator[Page]:
    optional = ("scheme", "path", "user", "secret")
    for name, own in _each(fields, "pages", "port", *optional):
        if port := _port(own, ports):
            yield Page(name, port.number, **{key: text for key in optional if (text := own.text(key))})
