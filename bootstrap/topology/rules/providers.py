"""Check `providers`, which chooses the implementation of a role."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding, unknown


def providers(draft: Draft) -> Iterator[FileFinding]:
    """Report unknown roles and providers, and providers of a role that no node has."""
    choosable = {name: role for name, role in draft.roles.items() if role.providers}
    for name, asked in draft.providers.items():
        keys = ("providers", name)
        if name not in choosable:
            yield unknown(draft.file, keys, name, choosable, kind="role")
            continue
        known = [provider.name for provider in choosable[name].providers]
        if not isinstance(asked, str):
            yield draft.finding(keys, asked, "must be the name of a provider", f"write {' or '.join(known)}")
        elif asked not in known:
            yield unknown(draft.file, keys, asked, known, kind="provider", of=f"role {name}")
        elif not any(name in entry.roles for entry in draft.entries):
            message = f"without effect: no node has the role {name}"
            yield draft.finding(keys, None, message, "add the role to nodes, or remove this", severity="warning")
