"""Check the site's roles against the rest of the topology: ports, services and folders."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import Any

from bootstrap.topology import component_settings, firewall, registry, scraping
from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding, Keys
from bootstrap.topology.model import BASE_ROLE, Port, Role
from bootstrap.topology.own_roles import data, names
from bootstrap.topology.own_roles.folders import ROW

_AGENT = "mesos-agent"
# TCP ports that the role table does not list, by role.
_UNLISTED = {
    BASE_ROLE: (firewall.PROOF_PORT, data.PORT),
    _AGENT: (firewall.PROOF_CONTAINER_PORT,),
    "ingress": (firewall.INTERNAL_PORT,),
    "logs": (24220,),
    registry.ROLE: (registry.STORAGE_PORT,),
    scraping.EXPORTER_ROLE: tuple(scraping.LOCAL_PORTS.values()),
}
_TASKS = range(31000, 32001)
_ANSWERS = 32768  # from here on, the packet filter lets all UDP in


def check(draft: Draft) -> Iterator[FileFinding]:
    """Report what a role of the site would take from another role. `ports.collisions` has the ports of the table."""
    for role in (role for role in draft.roles.values() if role.folder):
        beside = {BASE_ROLE, *(name for entry in draft.entries if role.name in entry.roles for name in entry.roles)}
        others = [row for name, row in draft.roles.items() if name in beside and row is not role]
        for port in role.ports:
            if objection := _against_port(draft, role, port, others):
                yield _finding(role, ("ports", port.name), port.number, objection, "choose another port")
        for other in others:
            for unit in sorted(role.restart.keys() & {*other.units, *(other.restart if other.folder else ())}):
                message = f"is also a service of {other.name}, on the same node"
                yield _finding(role, ("restart", unit), None, message, "put the roles on different nodes")
        yield from _folders(draft, role, others)


def _against_port(draft: Draft, role: Role, port: Port, others: list[Role]) -> str:
    if port.protocol == "udp" and port.number >= _ANSWERS and firewall.USERS not in role.callers.get(port.name, ()):
        return f"cannot be closed to other callers: UDP ports from {_ANSWERS} receive the node's own answers"
    for other in others:
        if port.protocol == "tcp" and port.number in _UNLISTED.get(other.name, ()):
            return f"is used by {other.name}, on the same node"
    agents = [entry for entry in draft.entries if {role.name, _AGENT} <= set(entry.roles)]
    if port.number in _TASKS and any("ports" not in entry.resources for entry in agents):
        return f"is given to applications by {_AGENT}, on the same node"
    if firewall.USERS in role.callers.get(port.name, ()):  # containers may call that number on every node
        used = {BASE_ROLE, *(name for entry in draft.entries for name in entry.roles)}
        for rule in firewall.rules({name: row for name, row in draft.roles.items() if name in used}):
            if (rule.ports, rule.protocol) == (str(port.number), port.protocol) and not rule.for_applications:
                return f"is for users, which would also open this port of {rule.role} to containers"
    return ""


def _folders(draft: Draft, role: Role, others: list[Role]) -> Iterator[FileFinding]:
    listed: dict[Keys, Any] = {("requires", key): getattr(role.requires, key) for key in ("disk", "data", "run")}
    listed["backup",] = [each for each in role.saved if each not in role.requires.data]
    for keys, paths in listed.items():
        for written in paths:
            path = _resolved(draft, role, written)
            fix = f"write an absolute path, or {role.name}.KEY for a setting that has one"
            if not path.startswith("/"):
                yield _finding(role, keys, written, "is not a folder", fix)
            elif keys[-1] in ("data", "backup") and (objection := names.against_path(path)):
                yield _finding(role, keys, path, objection, "give its data a folder of its own")
    kept = {_resolved(draft, row, path): f"data of {row.name}" for row in (role, *others) for path in row.requires.data}
    kept |= {path: f"files of {row.name}" for row in others for each in row.wipe.values() for path in each}
    for wiped in (PurePosixPath(path) for path in role.wipe.get(role.name, ()) if not names.against_path(path)):
        for path, what in kept.items():
            if PurePosixPath(path).is_relative_to(wiped):
                yield _finding(role, ("wipe",), str(wiped), f"would delete the {what}", f"leave {path} out of it")


def _resolved(draft: Draft, role: Role, path: str) -> str:
    """Return a path or the value of its setting; "" if the role has no such setting."""
    component, _, key = path.partition(".")
    if path.startswith("/") or component not in role.components:
        return path if path.startswith("/") else ""
    defaults = role.defaults if role.folder else component_settings.defaults(component)
    value = component_settings.at(draft.settings, path) or component_settings.at(defaults, key)
    return value if isinstance(value, str) else ""


def _finding(role: Role, keys: Keys, value: Any, message: str, fix: str) -> FileFinding:
    return FileFinding(f"{role.folder}/{ROW}", keys, value, message, fix)
