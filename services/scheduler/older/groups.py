"""Convert a tree of groups to a list of documents, and back. The store does not use this form."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from services.scheduler.definitions.app import (
    App,
)
from services.scheduler.definitions.group import NO_VERSION, Group
from services.scheduler.definitions.paths import chain, parent
from services.scheduler.definitions.stored import Document


def encode_groups(root: Group) -> list[Document]:
    """Return every group of the tree separately, without its applications."""
    return [
        {
            "id": group.id,
            "version": group.version,
            "dependencies": list(group.dependencies),
            "enforce_role": group.enforce_role,
        }
        for group in root.transitive_groups()
    ]


def decode_tree(groups: Iterable[Mapping[str, Any]], apps: Iterable[App]) -> Group:
    """Return the tree of stored groups and applications. Create missing groups."""
    kept = {document["id"]: document for document in groups}
    own: dict[str, dict[str, App]] = {}
    for app in apps:
        own.setdefault(parent(app.id), {})[app.id] = app
    names = {step for name in (*kept, *own) for step in chain(name)}
    children: dict[str, list[str]] = {}
    for name in sorted(names):
        children.setdefault(parent(name), []).append(name)

    def made(name: str) -> Group:
        document = kept.get(name, {})
        members = own.get(name, {})
        below = {child: made(child) for child in children.get(name, ())}
        versions = [app.version for app in members.values()] + [group.version for group in below.values()]
        return Group(
            name,
            members,
            below,
            tuple(document.get("dependencies", ())),
            document.get("enforce_role", False),
            document.get("version") or max(versions, default=NO_VERSION),
        )

    return made("/")
