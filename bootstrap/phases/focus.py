"""Find the phases that a run on a few nodes needs. One dry run costs less than a job and the checks for each role."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence

from bootstrap.phases import Context
from bootstrap.salt.returns import holds
from bootstrap.topology.model import BASE_ROLE
from bootstrap.topology.plan import Phase

KINDS = ("role", "firewall", "smoke")  # of the phases that can be left out
FEW_NODES = 50  # with more, nearly every phase has work on some node
_SECONDS = 120.0


def is_worthwhile(context: Context) -> bool:
    """Return whether the command has chosen so few nodes that a dry run pays."""
    return bool(context.options.left_out) and len(context.cluster.nodes) - len(context.options.left_out) <= FEW_NODES


def find(context: Context, nodes: Sequence[str], settings: Iterable[str] = ()) -> frozenset[str] | None:
    """Return the names of the phases that may change these nodes; None if that is unknown.

    `settings`: those that have changed. Their components are applied even if the dry run shows nothing.
    """
    answers = context.salt.ask(nodes, "dry_run.states", context.state_sums, timeout=_SECONDS).values
    return affected(context.plan.phases, nodes, [answers.get(node) for node in nodes], settings)


def affected(
    phases: Sequence[Phase], nodes: Collection[str], answers: Iterable[object], settings: Iterable[str] = ()
) -> frozenset[str] | None:
    """Return the phases with a state that does not hold, and all that come after them: one change can cause another."""
    differing = set(settings)  # like the name of a state file, each starts with its component
    for states in answers:
        if not isinstance(states, Mapping) or not states:
            return None
        for key, state in states.items():
            if not holds({key: state}):
                differing.add(str(state.get("__sls__")) if isinstance(state, Mapping) else "")
    found: set[str] = set()
    explained: set[str] = set()
    for phase in (phase for phase in phases if phase.kind in KINDS):
        components = phase.components if set(phase.nodes) & set(nodes) else ()
        own = {sls for sls in differing for name in components if f"{sls}.".startswith(f"{name}.")}
        explained |= own
        if own or found.intersection(phase.needs):
            found.add(phase.name)
    return frozenset(found) if explained == differing else None


def roles(context: Context) -> tuple[str, ...]:
    """Return the roles to verify; () means all. A change of role base can break any other."""
    phases = [phase for phase in context.plan.phases if phase.name in (context.work.focus or ())]
    names = {phase.role for phase in phases if phase.role and context.present(phase.nodes)}
    return () if BASE_ROLE in names else tuple(sorted(names))
