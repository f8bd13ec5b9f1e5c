"""Check that the calls which utopia.yaml describes can work. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from services.console.rules.finding import Finding, Proposal
from services.console.runs.scheduler import OURS, SWITCH


def have_scheduler(proposal: Proposal) -> Iterator[Finding]:
    """Refuse what needs direct calls. With the original Marathon, each call passes an edge."""
    app, around = proposal.spec.application, proposal.around
    if around.scheduler == OURS:
        return
    cause = "with the original Marathon, applications call each other only through the edges, and all may do so"
    for key, value in (("private", app.private), ("aliases", app.aliases), ("callers", app.callers)):
        if value:
            steps = (f"remove `{key}` from utopia.yaml, or {SWITCH}",)
            refuses = key != "callers" and not proposal.kind.scales
            yield Finding(key, f"`{key}` cannot work on {around.environment}", cause, steps, refuses=refuses)
