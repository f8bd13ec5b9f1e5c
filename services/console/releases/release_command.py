"""Plan `release:` of utopia.yaml, which runs as the first step of a deployment.

The id of the run follows from that of the deployment, and the scheduler starts each id once. So any console can
continue this step, and the command never runs twice.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from services.console.phrases import exact_duration
from services.console.records.actions import kind_of
from services.console.records.changes import Change
from services.console.records.documents import Job, Json
from services.console.records.spec import Spec

QUIET_SECONDS = 5.0  # of waiting, before people see the reason
MOST_NOTES = 20  # about its state; the reason for waiting may change with each offer


@dataclass(frozen=True, slots=True, kw_only=True)
class State:
    """Stored as the journal's `progress`. `accepted`: the scheduler had the run. `shown`: of its output."""

    accepted: bool = False
    reported: list[str] = field(default_factory=list)
    shown: Json = field(default_factory=dict)


def is_due(do: str, new: Spec | None) -> bool:
    """Return whether a deployment runs the command. A rollback must not depend on it, and may find a newer schema."""
    return new is not None and new.application.release is not None and kind_of(do).new_settings


def planned(do: str, new: Spec | None) -> list[Change]:
    """Return the line of a plan that says whether the command runs."""
    wanted = new.application.release if new else None
    if wanted is None or kind_of(do).adjusts:
        return []
    if not is_due(do, new):
        return [Change("note", "a rollback does not run the release command, and does not undo it")]
    limit = exact_duration(wanted.timeout)
    return [Change("first", f"the release command runs once, for at most {limit}: {command_text(wanted.command)}")]


def command_text(given: str | tuple[str, ...]) -> str:
    """Return a command as one short line."""
    text = " ".join((given if isinstance(given, str) else " ".join(given)).split())
    return text if len(text) <= 80 else f"{text[:77]}..."


def run_id(job: Job) -> str:
    """Return the id of a deployment's run."""
    return f"release-{job.release}-{job.id[:8]}"
