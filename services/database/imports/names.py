"""Decide which database of this server gets each database of a dump."""

from __future__ import annotations

from collections.abc import Collection

from ..engine import FailedError


def targets(filled: set[bytes], own: Collection[str], program: str) -> dict[bytes, bytes]:
    """Return the new names. A database that this server has keeps its name, and one other becomes `app`."""
    known = {name.encode() for name in own}
    if len(rivals := filled - (known - {b"app"})) > 1:
        what = f"the dump fills several databases ({listed(rivals)}), and only one can become `app`"
        raise FailedError(f"{what}: write it with `{program} NAME`, or list the others under `further` in utopia.yaml")
    return {name: name for name in known} | dict.fromkeys(rivals, b"app")


def notes(found: dict[bytes, bytes]) -> list[str]:
    """Return a sentence for the database that has another name now."""
    return [f"The database {listed([old])} is called app here." for old, new in found.items() if old != new]


def listed(names: Collection[bytes]) -> str:
    """Return the first names as a text."""
    return b", ".join(sorted(names)[:10]).decode(errors="replace") + (", ..." if len(names) > 10 else "")
