"""Check `versions`: artifacts and releases of the catalogue."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.topology.draft import Draft
from bootstrap.topology.fields import kind, plain
from bootstrap.topology.finding import FileFinding, Keys, unknown


def versions(draft: Draft) -> Iterator[FileFinding]:
    """Report versions that are not in the catalogue, and artifacts that no node uses."""
    if not draft.versions:
        return
    known, taken = draft.releases(), _taken(draft)
    for name, version in draft.versions.items():
        keys: Keys = ("versions", name)
        if name not in known:
            yield unknown(draft.file, keys, name, known, kind="artifact")
        elif not isinstance(version, str):
            message = f"must be text, not {kind(version)}"
            yield draft.finding(keys, version, message, f'put quotes around it: "{plain(version)}"')
        elif version not in known[name]:
            fix = f"known: {', '.join(known[name])}; or add the release to your own artifacts.yaml"
            yield draft.finding(keys, version, f"no release of {name} in the catalogue", fix)
        elif name not in taken:
            message = f"without effect: no node takes {name}"
            yield draft.finding(keys, None, message, "remove it", severity="warning")


def _taken(draft: Draft) -> set[str]:
    """Return the artifacts of the roles in use, including their providers."""
    used = {role for entry in draft.entries for role in entry.roles}
    rows = [draft.roles[name] for name in used if name in draft.roles]
    return {name for role in rows for name in role.filled_by(draft.provider(role)).artifacts}
