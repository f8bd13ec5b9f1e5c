"""Find the steps from HAProxy's current state to the wanted one. Some changes need a new layout and a reload. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

from services.router.haproxy import stickiness
from services.router.haproxy.model import PLAIN, Backend, Layout, Maps, Section, Server, Shape, Slot, Wanted

STEP = 8  # slots are declared in multiples of it


@dataclass(frozen=True, slots=True)
class Claim:
    """A spare section begins to serve a backend."""

    section: str
    backend: str
    app: str


@dataclass(frozen=True, slots=True)
class Fill:
    """A free slot gets a server and serves."""

    section: str
    slot: str
    server: Server


@dataclass(frozen=True, slots=True)
class Revive:
    """A draining slot serves again: its task came back to health."""

    section: str
    slot: str


@dataclass(frozen=True, slots=True)
class Drain:
    """A slot takes no new requests. `sticky`: clients that hold its cookie must go elsewhere as well."""

    section: str
    slot: str
    sticky: bool


@dataclass(frozen=True, slots=True)
class Put:
    """A key of a map: added, or changed when `exists`."""

    map: str
    key: str
    value: str
    exists: bool


@dataclass(frozen=True, slots=True)
class Remove:
    """A key of a map is gone."""

    map: str
    key: str


Step = Claim | Fill | Revive | Drain | Put | Remove


@dataclass(slots=True)
class Change:
    """`steps`, in their order. `reload`: the reasons why steps are not enough."""

    steps: list[Step] = field(default_factory=list)
    reload: list[str] = field(default_factory=list)


def change(layout: Layout, wanted: Wanted, certificates: str = "") -> Change:
    """Return the steps from the layout to what is wanted. New servers come first, then maps; old servers leave last."""
    result = Change()
    drains: list[Step] = []
    claimed: dict[str, str] = dict(layout.claims)
    spares = [one for one in layout.sections.values() if one.spare and one.wanted is None and one.is_empty]
    for name, backend in wanted.backends.items():
        section = layout.section_of(name)
        left = layout.sections.get(name)
        if section is None and left and left.wanted is None and left.shape == backend.shape:  # it was here before
            section = left
            result.steps.append(Claim(name, name, backend.app))
            claimed[name] = name
        if section is None and backend.shape == PLAIN and spares and len(backend.servers) <= len(spares[-1].slots):
            section = spares.pop()
            result.steps.append(Claim(section.name, name, backend.app))
            claimed[name] = section.name
        if section is None:
            result.reload.append(f"a section for {backend.app}")
            continue
        if section.shape != backend.shape:
            result.reload.append(f"other settings for {backend.app}")
        filled, drained, missing = _servers(section, backend.servers)
        # A new task must not be served with the restrictions or the protocol of the old ones. It waits for the reload.
        if _guards(section.shape) == _guards(backend.shape):
            result.steps += filled
        drains += drained
        if missing:
            result.reload.append(f"{missing} more slots for {backend.app}")
    for name, section_name in layout.claims.items():
        if name not in wanted.backends:
            del claimed[name]
            drains += _servers(layout.sections[section_name], ())[1]
    differs = {
        "rules": layout.acls != wanted.acls,
        "ports": layout.listeners != wanted.listeners,
        "canaries": layout.splits != wanted.splits,
        "certificates": layout.certificates != certificates,
    }
    result.reload += filter(differs.get, differs)
    then = _with_sticky(maps(wanted, claimed, layout.maps), layout, [*result.steps, *drains])
    result.steps += _map_steps(layout.maps, then)
    result.steps += drains
    return result


def _guards(shape: Shape) -> tuple[object, ...]:
    return shape.networks, shape.http2


def _with_sticky(routes: Maps, layout: Layout, steps: Iterable[Step] = ()) -> Maps:
    """Return the maps with the entries of sticky sections, for the tasks that serve after the steps."""
    tasks = {
        name: {slot.name: slot.server.task for slot in section.slots if slot.server and slot.state == "ready"}
        for name, section in layout.sections.items()
        if section.shape.sticky
    }
    for step in steps:
        if isinstance(step, Drain) and step.section in tasks:
            del tasks[step.section][step.slot]
        elif isinstance(step, Fill | Revive) and step.section in tasks:
            server = step.server if isinstance(step, Fill) else layout.sections[step.section].slot(step.slot).server
            tasks[step.section].update({step.slot: server.task} if server else {})
    apps = dict(routes.apps)
    for name, serving in tasks.items():
        apps |= stickiness.entries(name, layout.sections[name].shape, {task: slot for slot, task in serving.items()})
    return replace(routes, apps=apps)


def maps(wanted: Wanted, claims: Mapping[str, str], before: Maps | None = None) -> Maps:
    """Return the maps with sections instead of backends. Leave out backends without a section.

    A route that moves to such a backend keeps its section of `before`, if that still serves the same application.
    """
    apps = {claims[name]: backend.app for name, backend in wanted.backends.items() if name in claims}
    old = before or Maps()

    def stays(section: str, backend: str) -> bool:
        return backend in wanted.backends and apps.get(section) == wanted.backends[backend].app

    def named(entries: Mapping[str, str], until_now: Mapping[str, str]) -> dict[str, str]:
        return {
            key: claims.get(backend) or until_now[key]
            for key, backend in entries.items()
            if backend in claims or stays(until_now.get(key, ""), backend)
        }

    return Maps(
        hosts=named(wanted.maps.hosts, old.hosts),
        paths=named(wanted.maps.paths, old.paths),
        prefixes=named(wanted.maps.prefixes, old.prefixes),
        apps=apps
        | {f"share:{app}": str(share) for app, share in wanted.shares.items()}
        | {f"certified:{name}": str(int(is_trusted)) for name, is_trusted in wanted.certified.items()},
    )


def fresh(
    wanted: Wanted, old: Layout | None, *, spare_backends: int, spare_slots: int, certificates: str = ""
) -> Layout:
    """Return the layout to load. A server keeps its slot. The old process finishes the servers that drain."""
    layout = Layout(acls=wanted.acls, listeners=wanted.listeners, certificates=certificates, splits=wanted.splits)
    for name, backend in wanted.backends.items():
        before = old.section_of(name) if old else None
        count = _slot_count(len(backend.servers), len(before.slots) if before else 0, spare_slots)
        layout.sections[name] = _section(backend, before, count)
        layout.claims[name] = name
    for number in range(spare_backends):
        name = f"spare-{number}"
        layout.sections[name] = Section(name, PLAIN, _slots(max(STEP, spare_slots)), spare=True)
    layout.maps = _with_sticky(maps(wanted, layout.claims), layout)
    return layout


def apply(layout: Layout, step: Step, now: float = 0.0, drain_seconds: float = 0.0) -> None:
    """Note in the layout that a step was taken. Maps are noted by `note_maps`."""
    if isinstance(step, Put | Remove):
        return
    section = layout.sections[step.section]
    if isinstance(step, Claim):
        section.wanted, section.app = step.backend, step.app
        layout.claims[step.backend] = section.name
        return
    slot = section.slot(step.slot)
    if isinstance(step, Fill):
        slot.server, slot.state = step.server, "ready"
    elif isinstance(step, Revive):
        slot.state = "ready"
    else:
        slot.state, slot.deadline = "draining", now + drain_seconds


def note_maps(layout: Layout, wanted: Wanted) -> None:
    """Note that the map steps were taken, and release the sections of backends that are not wanted any more.

    Rules and ports stay in HAProxy until the next reload. Until then, their backends keep their sections.
    """
    held = _held(layout)
    for name in [name for name in layout.claims if name not in wanted.backends and name not in held]:
        section = layout.sections[layout.claims.pop(name)]
        section.wanted, section.app = None, ""
    for name, backend in wanted.backends.items():
        if section_of := layout.section_of(name):
            section_of.app = backend.app
    if layout.acls == wanted.acls and layout.listeners == wanted.listeners:
        layout.acls, layout.listeners = wanted.acls, wanted.listeners  # only their applications may differ
    layout.maps = _with_sticky(maps(wanted, layout.claims, layout.maps), layout)


def faults(layout: Layout) -> list[str]:
    """Return what contradicts itself in a layout, for example in one from a damaged file."""
    found = [f"section {name} is called {one.name}" for name, one in layout.sections.items() if one.name != name]
    claimed = {section: backend for backend, section in layout.claims.items()}
    if len(claimed) != len(layout.claims):
        found.append("two backends have one section")
    for name, section in layout.sections.items():
        if section.wanted != claimed.pop(name, None):
            found.append(f"section {name} and its claim differ")
        if len({slot.name for slot in section.slots}) != len(section.slots):
            found.append(f"section {name} has a slot twice")
        if any((slot.server is None) != (slot.state == "free") for slot in section.slots):
            found.append(f"section {name} has a slot whose state and server differ")
    found += [f"backend {backend} has no section" for backend in claimed.values()]
    missing = sorted(_held(layout) - layout.claims.keys())
    return found + [f"a rule or port refers to {backend}, which has no section" for backend in missing]


def _held(layout: Layout) -> set[str]:
    """Return the backends that loaded rules, ports and canaries refer to."""
    sides = {backend for split in layout.splits for backend in (split.old, split.new)}
    return sides | {acl.backend for acl in layout.acls} | {listener.backend for listener in layout.listeners}


def _servers(section: Section, servers: tuple[Server, ...]) -> tuple[list[Step], list[Step], int]:
    wanted = {server.task: server for server in servers}
    steps: list[Step] = []
    drains: list[Step] = []
    for slot in section.slots:
        if slot.server is None:
            continue
        if wanted.get(slot.server.task) == slot.server:
            del wanted[slot.server.task]
            if slot.state == "draining":
                steps.append(Revive(section.name, slot.name))
        elif slot.state == "ready":
            drains.append(Drain(section.name, slot.name, section.shape.sticky))
    free = [slot.name for slot in section.slots if slot.state == "free"]
    steps += [Fill(section.name, name, server) for name, server in zip(free, wanted.values(), strict=False)]
    return steps, drains, max(0, len(wanted) - len(free))


def _map_steps(have: Maps, want: Maps) -> list[Step]:
    steps: list[Step] = []
    for name, entries in want.items().items():
        old = have.items()[name]
        steps += [Put(name, key, value, key in old) for key, value in entries.items() if old.get(key) != value]
        steps += [Remove(name, key) for key in old if key not in entries]
    return steps


def _slot_count(servers: int, before: int, spare: int) -> int:
    """Return the number of slots: about twice the servers, at least `spare`. Keep the old number while it fits."""
    aim = -(-max(spare, 2 * servers) // STEP) * STEP
    return before if servers + servers // 4 < before <= 4 * aim else aim


def _section(backend: Backend, before: Section | None, count: int) -> Section:
    slots = _slots(count)
    left = {server.task: server for server in backend.servers}
    for slot, old in zip(slots, before.slots if before else (), strict=False):
        if old.server and left.get(old.server.task) == old.server:
            slot.server, slot.state = left.pop(old.server.task), "ready"
    free = [slot for slot in slots if slot.state == "free"]
    for slot, server in zip(free, left.values(), strict=False):
        slot.server, slot.state = server, "ready"
    return Section(backend.name, backend.shape, slots, wanted=backend.name, app=backend.app)


def _slots(count: int) -> list[Slot]:
    return [Slot(f"s{number}") for number in range(1, count + 1)]
