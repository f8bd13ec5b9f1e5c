"""Choose the journal that is stored together with the lock, so that no leader can skip its step."""

from __future__ import annotations

from services.console.records import steps
from services.console.records.documents import Job, Journal
from services.console.records.spec import Spec

# An older console takes an unknown step for the end of a rollback. It then reports this, and deploys nothing.
_OLDER = {
    "cause": "the leading console is too old for `release`",
    "advice": "deploy again after the platform's upgrade",
}


def first_journal(job: Job, spec: Spec | None) -> Journal | None:
    """Return the journal of a change that starts with its release command, or None."""
    is_due = job.makes_release and job.kind.new_settings and spec is not None and spec.application.release is not None
    return Journal(id=job.id, step=steps.COMMAND, failure=_OLDER) if is_due else None
