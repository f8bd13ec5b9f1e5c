"""Turn JSON documents into applications and groups, or raise `InvalidDefinition` with all errors."""

from __future__ import annotations

from collections.abc import Collection

from services.scheduler.definitions import reading, schema
from services.scheduler.definitions.app import App
from services.scheduler.definitions.group import Group
from services.scheduler.definitions.group_update import apply as group
from services.scheduler.definitions.paths import canonical
from services.scheduler.definitions.rules import Policy
from services.scheduler.definitions.stored import decode as stored

__all__ = ["Policy", "app", "group", "stored"]


def app(
    document: object,
    *,
    version: str,
    base: str = "/",
    policy: Policy | None = None,
    app_id: str | None = None,
    root: Group | None = None,
) -> App:
    """Return a complete application from a document in the old or new format, with the API's defaults.

    `base`: the group for relative ids. `app_id` replaces the document's id.
    `root`: if given, the id must not be a group's, and the role must fit the top-level group. Raise
    `InvalidDefinition`.
    """
    if app_id is not None and isinstance(document, dict):
        document = {**document, "id": app_id}
    policy = policy or Policy()
    clean = reading.canonical_fields(reading.shaped(document, schema.APP), lenient=policy.lenient)
    roles: tuple[str, Collection[str] | None] = (policy.default_role, None)
    if root is not None:
        absolute = canonical(clean["id"], base)
        reading.check_place(absolute, root)
        roles = reading.roles_of(absolute, root, policy)
    return reading.whole(clean, version=version, base=base, policy=policy, roles=roles)
