"""Apply a document to a definition."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from services.scheduler.definitions import output, ports, reading, schema
from services.scheduler.definitions.app import App
from services.scheduler.definitions.errors import not_valid
from services.scheduler.definitions.group import Group
from services.scheduler.definitions.rules import Policy

_NOT_A_CHANGE = frozenset({"id", "version", "versionInfo"})
_SETS = ("constraints", "health_checks", "dependencies", "accepted_resource_roles")


def app(
    old: App,
    document: object,
    *,
    partial: bool,
    version: str,
    base: str = "/",
    policy: Policy | None = None,
    root: Group | None = None,
) -> App:
    """Return the new definition. The id stays, and missing service ports stay, too.

    `partial`: missing keys (or null) keep their values; otherwise they get their defaults. Return `old` if nothing
    changes. Raise `InvalidDefinition`. A partial document with `version` is one for `rollback_version`.
    """
    policy = policy or Policy()
    policy.before_comparing(old)
    if partial and rollback_version(document) is not None:
        raise not_valid("/version", "a former version is taken back by its number only, it cannot be changed")
    if partial:
        clean = reading.canonical_fields(reading.shaped(document, schema.APP_UPDATE), lenient=policy.lenient)
        fields: Mapping[str, Any] = {**output.app(old), **clean, "id": old.id}
    else:
        named = {**document, "id": old.id} if isinstance(document, dict) else document
        fields = reading.canonical_fields(reading.shaped(named, schema.APP), lenient=policy.lenient)
    roles = (policy.default_role, None) if root is None else reading.roles_of(old.id, root, policy, old)
    new = reading.whole(fields, version=version, base=base, policy=policy, roles=roles, old=old)
    return follow(old, new, version, policy)


def rollback_version(document: object) -> str | None:
    """Return the version to restore, from `{"version": "…"}` with or without `id`.

    Raise `InvalidDefinition` if the document has other fields, too.
    """
    if not isinstance(document, dict) or document.get("version") is None:
        return None
    clean = reading.shaped(document, schema.APP_UPDATE)
    if clean.keys() - _NOT_A_CHANGE:
        raise not_valid("", "The 'version' field may only be combined with the 'id' field.")
    return str(clean["version"])


def follow(old: App, new: App, version: str, policy: Policy) -> App:
    """Return `new` as the successor of `old`: with its service ports and its times of scaling and changes.

    Return `old` if both are equal.
    """
    new = ports.keep(new, old, policy.local_port_min, policy.local_port_max)
    kept = {name: getattr(old, name) for name in _SETS if _same_set(getattr(old, name), getattr(new, name))}
    unchanged = replace(
        new,
        **kept,
        version=old.version,
        last_scaling_at=old.last_scaling_at,
        last_config_change_at=old.last_config_change_at,
    )
    if unchanged == old:
        return old
    if replace(unchanged, instances=old.instances) == old:
        return scaled(old, new.instances, version)
    return restarted(replace(new, **kept), version)


def scaled(old: App, instances: int, version: str) -> App:
    """Return `old` with another number of instances. Running instances stay valid."""
    if instances == old.instances:
        return old
    return replace(old, instances=instances, version=version, last_scaling_at=version)


def restarted(app: App, version: str) -> App:
    """Return the same definition with a new version, so that all running instances are outdated."""
    return replace(app, version=version, last_scaling_at=version, last_config_change_at=version)


def _same_set(old: tuple[Any, ...], new: tuple[Any, ...]) -> bool:
    """Compare lists that the API treats as sets: the order does not matter."""
    return old != new and len(old) == len(new) and set(old) == set(new)
