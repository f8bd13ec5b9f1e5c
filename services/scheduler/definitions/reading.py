"""Read an application from JSON in steps: types, old fields, defaults, rules."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from services.scheduler.definitions import build, dialects, output, rules, rules_new, schema, unsupported
from services.scheduler.definitions.app import App
from services.scheduler.definitions.errors import INVALID_JSON, INVALID_OBJECT, InvalidDefinition, Problems, not_valid
from services.scheduler.definitions.group import Group
from services.scheduler.definitions.paths import chain, parent
from services.scheduler.definitions.rules import Policy
from services.scheduler.definitions.shapes import Shape


def shaped(document: object, shape: Shape) -> dict[str, Any]:
    """Return the document with its known keys. Raise `InvalidDefinition` for wrong types."""
    problems = Problems()
    clean = shape(document, "", problems)
    problems.raise_as(INVALID_JSON)
    assert isinstance(clean, dict)  # noqa: S101 - or there was a problem
    return clean


def canonical_fields(document: Mapping[str, Any], *, lenient: bool = False) -> dict[str, Any]:
    """Return the document without old fields. Raise `InvalidDefinition`."""
    problems = Problems()
    unsupported.refuse(document, problems)
    dialects.check(document, problems, lenient=lenient)
    problems.raise_as(INVALID_OBJECT)
    return dialects.canonical(document)


def whole(
    document: Mapping[str, Any],
    *,
    version: str,
    base: str,
    policy: Policy,
    roles: tuple[str, Collection[str] | None],
    old: App | None = None,
) -> App:
    """Return the application of a canonical document. `roles` come from `roles_of`. Raise `InvalidDefinition`."""
    problems = Problems()
    if "acceptedResourceRoles" in document and not document["acceptedResourceRoles"]:
        problems.add("/acceptedResourceRoles", "must not be empty")
    made = build.app(
        dialects.with_port_defaults(document),
        version=version,
        base=base,
        role=roles[0],
        network_name=policy.default_network_name,
        problems=problems,
    )
    rules.check(made, roles=roles[1], problems=problems)
    if not policy.lenient:
        rules_new.check(made, old, problems)
    problems.raise_as(INVALID_OBJECT)
    return made


def problem_of(app: App) -> str | None:
    """Return what today's rules would reject in a stored application, or None."""
    problems = Problems()
    schema.APP(output.app(app), "", problems)
    rules.check(app, roles=None, problems=problems)
    return str(InvalidDefinition(INVALID_OBJECT, problems.details)) if problems else None


def roles_of(app_id: str, root: Group, policy: Policy, old: App | None = None) -> tuple[str, Collection[str]]:
    """Return the default role of an application, and its allowed roles.

    If the top-level group enforces its role, only the group's name is allowed. Otherwise it is allowed, too. An
    application may keep its former roles (`old`).
    """
    kept = set() if old is None else {old.role}
    way = chain(app_id)
    if len(way) < 2:
        return policy.default_role, {policy.default_role} | kept
    name = way[0][1:]
    if root.enforces_role(app_id):
        return name, {name} | kept
    return policy.default_role, {policy.default_role, name} | kept


def check_place(app_id: str, root: Group) -> None:
    """Raise `InvalidDefinition` if a group has the id, or if an application has the id of one of its groups."""
    clashing = [name for name in chain(app_id)[:-1] if root.app(name) is not None]
    if app_id != "/" and root.group(app_id) is not None:  # the rules refuse the root's id
        clashing.append(app_id)
    if clashing:
        raise same_identifier(root, parent(clashing[0]), clashing)


def same_identifier(root: Group, group_id: str, names: list[str]) -> InvalidDefinition:
    """Return the error for applications and groups with the same names in a group.

    As in Marathon, its path is the index of that group among its siblings.
    """
    siblings = root if group_id == "/" else root.group(parent(group_id))
    index = list(siblings.groups).index(group_id) if siblings is not None and group_id in siblings.groups else 0
    path = "" if group_id == "/" else f"/groups({index})"
    return not_valid(path, f"Groups and applications must have different ids: {', '.join(names)}")
