"""Find an unfinished rotation. Today, callers read its whole record."""

from __future__ import annotations

from collections.abc import Sequence

from bootstrap.state import rotation


def under_way(env: str) -> Sequence[str]:
    """Return the words with which `bootstrap rotate` continues a rotation, or none."""
    return rotation.read(env).asked
