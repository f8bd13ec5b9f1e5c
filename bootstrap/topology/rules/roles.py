"""Check the references between the rows of the role table, and to salt/."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from bootstrap.topology.finding import FileFinding, Keys, unknown
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, CALLERS, Role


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
    if role.added:
        yield ("roles", role.name, "added", "to"), role.added["to"]
    for provider in role.providers:
        keys = ("roles", role.name, "providers", provider.name, "with")
        yield from ((keys, addition.role) for addition in provider.additions)


def _components(role: Role) -> Iterator[tuple[Keys, str]]:
    """Yield every component that the row names, with its place."""
    for key in ("components", "folders", "carry", "wipe"):
        yield from ((("roles", role.name, key), name.partition(".")[0]) for name in getattr(role, key))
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
