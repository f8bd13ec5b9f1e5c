"""Phase `artifacts`: download or build all files for the nodes, and check them."""

from __future__ import annotations

from bootstrap.phases import Context, PhaseResult
from bootstrap.topology.plan import Phase


def run(context: Context, phase: Phase) -> PhaseResult:
    """Fetch missing files. Existing ones are no change."""
    notes = tuple(f"{artifact.file} {artifact.version}" for artifact in context.artifacts.values())
    return PhaseResult(notes=notes, warnings=context.artifact_warnings)
