"""Make HAProxy and the layout equal: send the differences, or adopt HAProxy's state when the router starts."""

from __future__ import annotations

from collections.abc import Mapping

from services.router.haproxy import commands, runtime
from services.router.haproxy.layout import Claim, Drain, Fill, Put, Remove, apply
from services.router.haproxy.model import Layout, Maps, Section, Server, Slot, Wanted
from services.router.haproxy.runtime import Runtime, ServerState


class OtherLayoutError(Exception):
    """HAProxy does not fit the layout, for example because a saved file was damaged. Only a reload helps."""


async def differences(worker: Runtime, layout: Layout, maps_dir: str) -> list[str]:
    """Return the lines to send. Raises RuntimeSocketError and OtherLayoutError."""
    have = await runtime.servers(worker)
    lines: list[str] = []
    for section in layout.sections.values():
        for slot in section.slots:
            state = _state(have, section, slot)
            lines += _server(section, slot, state)
    for name, entries in layout.maps.items().items():
        found = await _entries(worker, f"{maps_dir}/{name}.map")
        for key, value in entries.items():
            if found.get(key) != value:
                lines += commands.of(Put(name, key, value, key in found), maps_dir)
        for key in found.keys() - entries.keys():
            lines += commands.of(Remove(name, key), maps_dir)
    return lines


async def adopt(worker: Runtime, layout: Layout, wanted: Wanted, maps_dir: str) -> None:
    """Update a layout from disk with the present state of HAProxy.

    Raises RuntimeSocketError and OtherLayoutError.
    The layout may be seconds old. Sending it to HAProxy could restore the addresses of stopped tasks for a moment.
    """
    have = await runtime.servers(worker)
    maps = {}
    for name in Maps().items():
        maps[name] = await _entries(worker, f"{maps_dir}/{name}.map")
    layout.maps = Maps(**maps)
    _adopt_claims(layout, wanted)
    for section in layout.sections.values():
        backend = wanted.backends.get(section.wanted or "")
        tasks = {(one.address, one.port): one for one in (backend.servers if backend else ())}
        for slot in section.slots:
            state = _state(have, section, slot)
            if not state.takes_traffic and not state.draining:
                slot.server, slot.state = None, "free"
                continue
            address = state.address, state.port
            if slot.server is None or (slot.server.address, slot.server.port) != address:
                slot.server = tasks.get(address) or Server(f"{state.address}:{state.port}", *address)
            slot.state = "ready" if state.takes_traffic else "draining"


async def _entries(worker: Runtime, path: str) -> dict[str, str]:
    """Return a map of HAProxy. It loads almost any file as a map, but no command can remove such keys."""
    found = await runtime.map_entries(worker, path)
    try:
        for key in found:
            runtime.command("del", "map", path, key)
    except ValueError:
        raise OtherLayoutError(f"HAProxy has loaded a damaged {path}") from None
    return found


def _adopt_claims(layout: Layout, wanted: Wanted) -> None:
    """Give a backend the free section to which HAProxy leads its routes already."""
    for kind, entries in wanted.maps.items().items():
        have = layout.maps.items()[kind]
        for key, name in entries.items():
            section, backend = layout.sections.get(have.get(key, "")), wanted.backends.get(name)
            if section is None or backend is None or section.wanted or name in layout.claims:
                continue
            if (section.shape, layout.maps.apps.get(section.name)) == (backend.shape, backend.app):
                apply(layout, Claim(section.name, name, backend.app))


def _state(have: Mapping[tuple[str, str], ServerState], section: Section, slot: Slot) -> ServerState:
    try:
        return have[section.name, slot.name]
    except KeyError:
        raise OtherLayoutError(f"HAProxy has no server {section.name}/{slot.name}") from None


def _server(section: Section, slot: Slot, state: ServerState) -> list[str]:
    if slot.state == "ready" and slot.server is not None:
        same = (state.address, state.port) == (slot.server.address, slot.server.port)
        return [] if same and state.takes_traffic else commands.of(Fill(section.name, slot.name, slot.server), "")
    if not state.takes_traffic:
        return []
    if slot.state == "draining":
        return commands.of(Drain(section.name, slot.name, section.shape.sticky), "")
    return [commands.maintenance(section.name, slot.name)]
