"""Phase `verify`: run the checks of all roles, or of those with work, on every node that is not absent."""

from __future__ import annotations

import time

from bootstrap.contracts import verification
from bootstrap.health import View, log_index, log_probe, reminders, status
from bootstrap.phases import Context, PhaseResult, causes, focus
from bootstrap.topology.model import Cluster
from bootstrap.topology.plan import Phase


def run(context: Context, phase: Phase) -> PhaseResult:
    """Raise VerifyError with the failed checks."""
    roles = focus.roles(context) if context.work.focus else ()
    nodes = phase.nodes if context.options.left_out else ()  # a change can break its clients on spared nodes
    if roles:  # states and formulas come after all roles, so the change of a role can break them
        roles = (*roles, *(each.component for each in context.cluster.after_roles))
    verdict = verification.verify(
        context.cluster, context.progress_of(phase.name), roles=roles, nodes=nodes, dead=list(context.dead)
    )
    if error := verdict.error():
        causes.explain_checks(context, verdict, error)
        raise error
    notes = (f"{verdict.passed} checks passed", *_canary(context.cluster))
    return PhaseResult(notes=notes, warnings=(*verdict.warnings, *_risks(context.cluster)))


def _risks(cluster: Cluster) -> list[str]:
    """Return what no run corrects, and an operator should not learn only from `status`."""
    view = View(cluster, logins=status.logins(cluster.env))
    found = (*reminders.of_certificates(view), *reminders.of_backups(view))
    return [each.text + (each.next_step and f": {each.next_step}") for each in found if each.next_step != view.converge]


def _canary(cluster: Cluster) -> tuple[str, ...]:
    """Return the latency of the log canary that the checks of role logs have just sent."""
    last = log_probe.kept(cluster.env) if cluster.with_role(log_index.ROLE) else None
    if last is None:
        return ()
    at, seconds = last
    return (f"the canary's line of {max(0.0, time.time() - at):.0f} s ago was found after {seconds:.1f} s",)
