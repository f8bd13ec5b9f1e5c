"""Write the lines about stored config that plans and lists share. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from services.console.config import state as states
from services.console.config.state import State
from services.console.phrases import count, either, joined
from services.console.records.changes import Change

_MOST_NAMED = 8


def left_out(state: State, given: Sequence[str] = ()) -> Iterator[Change]:
    """Yield a note for each recent release that took changes with it when it failed. `given`: names set anew."""
    newer = {*given, *(name for each in state.waiting for name in each.new)}
    for release in state.lost:
        had = states.values_of(release)
        names = sorted(
            name for name in (had.keys() | state.base.keys()) - newer if had.get(name) != state.base.get(name)
        )
        if names:
            numbers = " ".join(map(str, states.taken(release)))
            text = f"the change of {named(names)} is left out: release {release.release} did not succeed with it"
            yield Change("note", f"{text}. `utopia config redo {numbers}` applies it again")


def staying(state: State) -> list[Change]:
    """Return the line for the plan of a removal."""
    number = len(state.values)
    text = f"{count(number, 'variable')} {either(number, 'stays', 'stay')} for a new deployment"
    return (
        [Change("config", f"{text}; `utopia config unset NAME` removes {either(number, 'it', 'them')}")]
        if number
        else []
    )


def named(names: Sequence[str]) -> str:
    """Return some names for one line."""
    more = len(names) - _MOST_NAMED
    return joined([*names[:_MOST_NAMED], f"{more} more"] if more > 1 else names)
