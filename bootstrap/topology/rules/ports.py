"""Check that the roles of a node use different ports, and that Mesos gives none of them to tasks."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.topology import component_settings, salt_port
from bootstrap.topology.draft import Draft, Entry
from bootstrap.topology.finding import FileFinding
from bootstrap.topology.model import BASE_ROLE, Port
from bootstrap.topology.rules.resources import port_ranges


def collisions(draft: Draft) -> Iterator[FileFinding]:
    """Report ports that two roles of a node use."""
    known: dict[tuple[str, ...], list[tuple[str, str]]] = {}
    for entry in draft.entries:
        if entry.roles not in known:
            known[entry.roles] = _collisions(draft, entry)
        for message, fix in known[entry.roles]:
            yield draft.finding((*entry.keys, "roles"), list(entry.roles), message, fix)


def of_salt(draft: Draft) -> Iterator[FileFinding]:
    """Report a port for Salt's API that belongs to the system or to applications."""
    number, allowed = component_settings.at(draft.settings, salt_port.SETTING), salt_port.ALLOWED
    if type(number) in (int, float) and not (isinstance(number, int) and number in allowed):
        keys = ("settings", *salt_port.SETTING.split("."))
        yield draft.finding(keys, number, f"is not a port from {allowed[0]} to {allowed[-1]}", "write 8001")


def offered(draft: Draft) -> Iterator[FileFinding]:
    """Report ports of a role that are also in the range for tasks."""
    for entry in draft.entries:
        text = entry.resources.get("ports")
        spans = port_ranges(text) if isinstance(text, str) else None
        own = list(_listening(draft, entry))
        for role, port in own if spans else ():
            if any(first <= port.number <= last for first, last in spans or ()):
                yield draft.finding(
                    (*entry.keys, "resources", "ports"),
                    text,
                    f"hands out port {port.number}, on which {role} listens ({port.name})",
                    _without(spans or [], {port.number for _, port in own}),
                )


def _collisions(draft: Draft, entry: Entry) -> list[tuple[str, str]]:
    owner: dict[tuple[int, str], tuple[str, Port]] = {}
    found = []
    for role, port in _listening(draft, entry):
        other = owner.setdefault((port.number, port.protocol), (role, port))
        if other[1] is not port:
            found.append(
                (
                    f"{other[0]} ({other[1].name}) and {role} ({port.name}) both listen on "
                    f"{port.number}/{port.protocol}",
                    f"write settings: {{{salt_port.BESIDE_EDGE}}}"
                    if salt_port.NAME in (port.name, other[1].name)
                    else "put them on different nodes",
                )
            )
    return found


def _listening(draft: Draft, entry: Entry) -> Iterator[tuple[str, Port]]:
    for name in (BASE_ROLE, *entry.roles):
        if name in draft.roles:
            for port in draft.roles[name].ports:
                yield name, port


def _without(spans: list[tuple[int, int]], numbers: set[int]) -> str:
    """Return the fix: the same ranges without these numbers."""
    kept = []
    for first, last in spans:
        start = first
        for number in sorted(number for number in numbers if first <= number <= last):
            kept.append((start, number - 1))
            start = number + 1
        kept.append((start, last))
    text = ",".join(f"{first}-{last}" for first, last in kept if first <= last)
    return f'write "[{text}]"' if text else "choose ports that no role of the node listens on"
