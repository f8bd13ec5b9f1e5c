"""Read the role table roles.yaml, and check it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from bootstrap.topology.fields import Fields
from bootstrap.topology.finding import FileFinding, Keys, unknown
from bootstrap.topology.model import (
    ADMIN_ROLE,
    BASE_ROLE,
    CALLERS,
    Addition,
    Page,
    Port,
    Provider,
    Requirements,
    Role,
    Site,
)

_ROW = (
    "summary",
    "components",
    "needs",
    "after",
    "beside",
    "counts",
    "ports",
    "callers",
    "connections",
    "probe",
    "restart",
    "secrets",
    "artifacts",
    "pages",
    "site",
    "certificate",
    "requires",
    "providers",
)
_PROVIDER = ("components", "restart", "secrets", "artifacts", "tls", "with")
_REQUIRES = ("memory", "disk", "data", "run", "modules", "map_count", "open_files", "swap")
_NAME = re.compile(r"[a-z][a-z0-9-]*")
_PORT = re.compile(r"([0-9]{1,5})/(tcp|udp)")
_AT_ONCE = re.compile(r"[1-9][0-9]*|([1-9]|[1-9][0-9]|100)%")


def read(file: str, data: Any, findings: list[FileFinding]) -> dict[str, Role]:
    """Return every row that could be understood, and add findings for the rest."""
    top = Fields(file, (), data, findings, fix="write roles: and a row per role below it")
    top.only("roles")
    rows = top.section("roles")
    fields = {name: Fields(file, ("roles", name), raw, findings) for name, raw in rows.items()}
    return {name: _role(name, row) for name, row in fields.items() if row.understood}


def check(file: str, roles: Mapping[str, Role], has_component: Callable[[str], bool]) -> Iterator[FileFinding]:
    """Check references between rows, and from rows to salt/. `has_component`: whether salt/<name> exists."""
    for needed in (BASE_ROLE, ADMIN_ROLE):
        if needed not in roles:
            yield FileFinding(file, ("roles",), None, f"there is no role {needed}", f"add the row {needed}")
    for name, role in roles.items():
        for keys, other in _others(role):
            if other not in roles:
                yield unknown(file, keys, other, [row for row in roles if row != name], kind="role")
        for port, callers in role.callers.items():
            for other in callers:
                if other not in roles and other not in CALLERS:
                    yield unknown(file, ("roles", name, "callers", port), other, [*CALLERS, *roles], kind="caller")
        for keys, component in _components(role):
            if not has_component(component):
                text = f"there is no folder salt/{component}"
                yield FileFinding(file, keys, component, text, "correct the name, or add the folder")
    yield from _cycles(file, roles)


def _others(role: Role) -> Iterator[tuple[Keys, str]]:
    """Yield every other role that the row names, except callers, with its place."""
    for key in ("needs", "after", "beside"):
        yield from ((("roles", role.name, key), other) for other in getattr(role, key))
    for provider in role.providers:
        keys = ("roles", role.name, "providers", provider.name, "with")
        yield from ((keys, addition.role) for addition in provider.additions)


def _components(role: Role) -> Iterator[tuple[Keys, str]]:
    """Yield every component that the row names, with its place."""
    yield from ((("roles", role.name, "components"), component) for component in role.components)
    for provider in role.providers:
        keys = ("roles", role.name, "providers", provider.name)
        yield from (((*keys, "components"), component) for component in provider.components)
        for addition in provider.additions:
            yield from (((*keys, "with", addition.role, "components"), component) for component in addition.components)


def _cycles(file: str, roles: Mapping[str, Role]) -> Iterator[FileFinding]:
    """Report roles that wait for each other."""
    done: set[str] = set()

    def walk(name: str, way: tuple[str, ...]) -> Iterator[FileFinding]:
        if name in way:
            circle = (*way[way.index(name) :], name)
            yield FileFinding(
                file,
                ("roles", name, "needs"),
                None,
                f"roles that need each other: {' -> '.join(circle)}",
                "take one of these needs away",
            )
        elif name not in done and name in roles:
            for other in roles[name].before:
                yield from walk(other, (*way, name))
            done.add(name)

    for name in roles:
        yield from walk(name, ())


def _role(name: str, fields: Fields) -> Role:
    fields.only(*_ROW)
    if not _NAME.fullmatch(name):
        fields.add("", None, f"not a name for a role: {name}", "lower-case letters, digits and hyphens, a letter first")
    components = fields.texts("components")
    providers = tuple(_providers(fields))
    alone = not providers or not all(provider.components for provider in providers)
    if not components and not fields.raw.get("components") and alone:
        fields.add("components", None, "a role without components does nothing", "add components: [...]")
    ports = tuple(_ports(fields))
    return Role(
        name=name,
        summary=fields.text("summary", required="say in a few words what the role is for") or "",
        components=components,
        needs=fields.texts("needs"),
        after=fields.texts("after"),
        beside=fields.texts("beside"),
        counts=tuple(_counts(fields)),
        ports=ports,
        callers={port: own.texts(port) for port, own in _by_port(fields, "callers", ports)},
        connections={port: own.whole(port) or 0 for port, own in _by_port(fields, "connections", ports)},
        probe=fields.text("probe"),
        restart=dict(_restart(fields)),
        secrets=fields.texts("secrets"),
        providers=providers,
        artifacts=fields.texts("artifacts"),
        pages=tuple(_pages(fields, {port.name: port for port in ports})),
        site=_site(fields, {port.name: port for port in ports}),
        names=fields.texts("certificate"),
        requires=_requires(fields),
    )


def _requires(fields: Fields) -> Requirements:
    own = Fields(fields.file, (*fields.keys, "requires"), fields.raw.get("requires") or {}, fields.findings)
    own.only(*_REQUIRES)
    disk = Fields(own.file, (*own.keys, "disk"), own.section("disk"), own.findings)
    return Requirements(
        memory=own.whole("memory") or 0,
        disk={path: disk.whole(path) or 0 for path in disk.raw},
        data=own.texts("data"),
        run=own.texts("run"),
        modules=own.texts("modules"),
        map_count=own.whole("map_count") or 0,
        open_files=own.whole("open_files") or 0,
        swap=own.flag("swap") if "swap" in own.raw else True,
    )


def _providers(fields: Fields) -> Iterator[Provider]:
    """Yield the providers: a list of names, or a mapping with the additions of each."""
    if not isinstance(fields.raw.get("providers"), Mapping):
        yield from (Provider(name) for name in fields.texts("providers"))
        return
    for name, raw in fields.section("providers").items():
        own = Fields(fields.file, (*fields.keys, "providers", name), raw, fields.findings)
        own.only(*_PROVIDER)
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
    for role, raw in fields.section("with").items():
        own = Fields(fields.file, (*fields.keys, "with", role), raw, fields.findings)
        own.only("components", "restart")
        components = own.texts("components")
        if not components:
            own.add("components", None, f"adds nothing beside {role}", "add components: [...]")
        yield Addition(role, components, dict(_restart(own)))


def _counts(fields: Fields) -> Iterator[int]:
    value = fields.raw.get("counts")
    if value is None:
        return
    if not isinstance(value, list) or not value or not all(type(item) is int and item > 0 for item in value):
        fields.add(
            "counts",
            value,
            "must be a list of whole numbers above 0",
            "write something like [1, 3, 5], or leave it out",
        )
        return
    yield from sorted(value)


def _ports(fields: Fields) -> Iterator[Port]:
    for name, text in fields.section("ports").items():
        match = _PORT.fullmatch(text) if isinstance(text, str) else None
        if match and 1 <= int(match[1]) <= 65535:
            yield Port(name, int(match[1]), match[2])
        else:
            example = f"{text}/tcp" if type(text) is int else "2181/tcp"
            Fields(fields.file, (*fields.keys, "ports"), {}, fields.findings).add(
                name, text, "not a port", f"write number/protocol, such as {example}"
            )


def _by_port(fields: Fields, key: str, ports: Iterable[Port]) -> Iterator[tuple[str, Fields]]:
    """Yield each port that the section names, and the section."""
    own = Fields(fields.file, (*fields.keys, key), fields.section(key), fields.findings)
    names = {port.name for port in ports}
    for port in own.raw:
        if port not in names:
            own.findings.append(unknown(own.file, (*own.keys, port), port, names, kind="port", of="this role"))
        else:
            yield port, own


def _restart(fields: Fields) -> Iterator[tuple[str, str]]:
    for service, at_once in fields.section("restart").items():
        if isinstance(at_once, str) and _AT_ONCE.fullmatch(at_once):
            yield service, at_once
        else:
            Fields(fields.file, (*fields.keys, "restart"), {}, fields.findings).add(
                service,
                at_once,
                "not a number of nodes",
                'write a number such as "1", or a share such as "10%", with quotes',
            )


def _site(fields: Fields, ports: Mapping[str, Port]) -> Site | None:
    """Return the host name of the role at the edge, if the row has one."""
    if "site" not in fields.raw:
        return None
    own = Fields(fields.file, (*fields.keys, "site"), fields.raw["site"], fields.findings)
    own.only("name", "port", "health")
    name = own.text("name", required="add the first part of the host name, such as utopia")
    port = own.text("port", required="name one of the role's ports")
    health = own.text("health", required="add the path that answers 200, such as /health")
    if port is not None and port not in ports:
        own.findings.append(unknown(own.file, (*own.keys, "port"), port, ports, kind="port", of="this role"))
        return None
    return Site(name, ports[port], health) if name and port and health else None


def _pages(fields: Fields, ports: Mapping[str, Port]) -> Iterator[Page]:
    for name, raw in fields.section("pages").items():
        page = Fields(fields.file, (*fields.keys, "pages", name), raw, fields.findings)
        page.only("port", "scheme", "path", "user", "secret")
        port = page.text("port", required="name one of the role's ports")
        if port is None:
            continue
        if port not in ports:
            page.findings.append(unknown(page.file, (*page.keys, "port"), port, ports, kind="port", of="this role"))
            continue
        yield Page(
            name=name,
            port=ports[port].number,
            scheme=page.text("scheme") or "http",
            path=page.text("path") or "/",
            user=page.text("user") or "",
            secret=page.text("secret") or "",
        )
