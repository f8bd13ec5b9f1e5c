"""Build a machine image in one call. Today, the build starts before its artifacts exist."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

from bootstrap.artifacts.store import Artifact
from bootstrap.base.process import Progress
from bootstrap.drivers import baking


def bake(
    reference: str,
    *,
    base: str,
    components: Iterable[str],
    artifacts: Mapping[str, Artifact],
    wheels: Path,
    progress: Progress,
) -> None:
    """Build `reference` from artifacts that exist. The caller holds the lock of this key."""
    names = list(components)
    with baking.prepared(
        reference.partition(":")[2], base=base, components=names, wheels=wheels, progress=progress
    ) as name:
        baking.finish(name, reference, components=names, artifacts=artifacts, progress=progress)
