"""Read a role.yaml. Most keys are read as in our table, and then checked for what only our own tests ensure there."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace

from bootstrap.topology import role_table
from bootstrap.topology.fields import Fields
from bootstrap.topology.finding import unknown
from bootstrap.topology.model import Role
from bootstrap.topology.own_roles import data, names

_AS_OURS = (
    *("summary", "needs", "after", "beside", "counts", "requires"),
    *("ports", "callers", "tls", "certificate", "restart", "secrets"),
)
KEYS = (*_AS_OURS, "health", "leader", "wipe", "backup")
_PORT_NAME = re.compile(r"[a-z][a-z0-9_-]{0,30}")  # it becomes a comment in the packet filter
_URL_PATH = re.compile(r"/[!-~]*")


def read(name: str, fields: Fields, listed: Collection[str]) -> Role:
    """Return the row as far as it can be understood. `listed`: all roles of the site."""
    fields.only(*KEYS)
    common = {key: value for key, value in fields.raw.items() if key in _AS_OURS} | {"components": [name]}
    role = role_table.row(name, Fields(fields.file, (), common, fields.findings))
    hosts = role.names or ((f"{name}.{{domain}}",) if role.always_tls else ())
    wipe, leader = fields.texts("wipe"), fields.text("leader") or ""
    if not fields.raw.get("restart"):
        fields.add("restart", None, "is missing", f'name the role\'s service: restart: {{{name}: "1"}}')
    if leader not in ("", role_table.MAJORITY):
        fields.add("leader", leader, "unknown kind", "write majority if the service needs one, or leave it out")
    _each(fields, "restart", role.restart, names.against_unit, "name the role's own service, such as redis-server")
    _each(fields, "certificate", hosts, names.against_host, 'write certificate: ["NAME.{domain}"] with your own name')
    _each(fields, "wipe", wipe, names.against_path, f"name its own files or folders, such as /etc/{name}")
    fix = f"write {name}-NAME, or given-{name}-NAME for one that you supply"
    _each(fields, "secrets", role.secrets, lambda secret: names.against_secret(secret, listed), fix)
    _ports(fields, role)
    components, wiped = [name, f"{names.PREFIX}role.{name}"], {name: wipe}  # salt/role_files.py generates the last
    if saved := fields.texts("backup") if "backup" in fields.raw else role.requires.data:
        components.insert(0, data.COMPONENT)
        wiped[data.COMPONENT] = (data.CONFIG, data.PROGRAM)
        hosts = hosts or (f"{data.COMPONENT}.{{domain}}",)
    role = replace(role, components=tuple(components), saved=saved)
    return replace(role, names=hosts, health=_health(fields, role), probe=name, leader=leader, wipe=wiped)


def _each(fields: Fields, key: str, values: Iterable[str], against: Callable[[str], str], fix: str) -> None:
    for value in values:
        if objection := against(value):
            fields.add(key, value, objection, fix)


def _ports(fields: Fields, role: Role) -> None:
    own = Fields(fields.file, ("ports",), {}, fields.findings)
    for port in role.ports:
        if not _PORT_NAME.fullmatch(port.name):
            own.add(port.name, None, "is not a name for a port", "use lower-case letters, digits and hyphens")
        elif not role.callers.get(port.name):  # in our table, that means all nodes
            own.add(port.name, None, "has no callers", f"say who connects: callers: {{{port.name}: [nodes]}}")


def _health(fields: Fields, role: Role) -> dict[str, str]:
    keys = ("port", "ready", "leads", "command")
    own = fields.inner("health", *keys)
    health = {key: text for key in keys if (text := own.text(key)) is not None}
    if "command" in health:
        if len(health) > 1 or not health["command"].strip():
            own.add("command", None, "must be one command, without other keys", "check either a port or a command")
        return health
    for key in ("ready", "leads"):
        if not _URL_PATH.fullmatch(health.get(key, "/")):
            own.add(key, health[key], "is not the path of a URL", "write something like /health")
    if "leads" in health and not ("ready" in health and fields.raw.get("leader")):
        own.add("leads", None, "needs `ready` beside it, and `leader: majority`", "add them, or remove it")
    port, tcp = health.get("port"), [each.name for each in role.ports if each.protocol == "tcp"]
    if port is None:
        if health and own.raw.get("port") is None:
            own.add("port", None, "is missing", "name one of the role's ports")
    elif port not in tcp and not any(each.keys == ("ports", port) and each.file == own.file for each in own.findings):
        fields.findings.append(unknown(own.file, (*own.keys, "port"), port, tcp, kind="TCP port", of="this role"))
    elif (callers := role.callers.get(port)) and {"operator", "users"}.isdisjoint(callers):
        fix = f"add operator to the callers of {port}, or write health: {{command: ...}}"
        own.add("port", port, "is closed to the operator, who checks it", fix)
    return health
