"""Compute the checksums of a folder of states in one call."""

from __future__ import annotations

from pathlib import Path

from bootstrap.salt import files


def state_sums(folder: Path) -> dict[str, str]:
    """Return the checksums of these states by their path on the master."""
    return files.sums(files.states(folder))
