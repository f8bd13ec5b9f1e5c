"""Define the steps of operations. On its nodes, a step is a phase; `topology.plan.in_turn` chains phases."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Generic, TypeVar

from bootstrap.phases import Context, PhaseResult
from bootstrap.topology.plan import Phase

_C_contra = TypeVar("_C_contra", bound=Context, contravariant=True)
_P_contra = TypeVar("_P_contra", bound=Phase, contravariant=True)


@dataclass(frozen=True)
class Step(Generic[_C_contra, _P_contra]):
    """Work that can be repeated. `summary`: for `--plan`."""

    name: str
    function: Callable[[_C_contra, _P_contra], PhaseResult | None]
    summary: str = ""

    def on(self: Step[_C_contra, Phase], nodes: Iterable[str], *needs: str, kind: str = "step") -> Phase:
        """Return the phase that runs this step after the phases `needs`. `kind` is only a label in `--json`."""
        return Phase(self.name, kind, needs, tuple(nodes), summary=self.summary, function=self.function)


def as_in_cluster(phases: Sequence[Phase], *, after: str) -> Iterator[Phase]:
    """Yield phases of `bootstrap cluster` that run in their own order, after a step."""
    names = [phase.name for phase in phases]
    for index, phase in enumerate(phases):
        # One that followed a phase which is left out follows all earlier ones.
        needs = phase.needs if set(phase.needs) <= set(names) else tuple(names[:index])
        yield replace(phase, needs=needs or (after,), summary="as in bootstrap cluster")
