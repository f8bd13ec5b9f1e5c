"""Change the host names of an application. The router can reject a name that it has accepted before.

It accepts two rules for one name if they arrive at the same moment, and chooses the owner later.
"""

from __future__ import annotations

from services.console.explain.routing import OTHER_ROUTES
from services.console.platform.router import RouteError
from services.console.rollout import effects
from services.console.rollout.decide.turn import Turn
from utopia_lib.model.definition import internal_name
from utopia_lib.model.definition.previews import name_in


def lead(turn: Turn, needed: list[str], former: list[str]) -> None:
    """Lead all these names to the application, except for `former` ones that it has lost. Raise RouteError."""
    try:
        turn.do(effects.Route([*former, *needed]))
    except RouteError as error:
        if error.host not in former or error.host in needed:
            raise
        turn.say(f"{error}, so it does not lead to {turn.job.app}", once=True)
        rest = [each for each in former if each != error.host]
        lead(turn, needed if needed or rest else [internal_name(turn.job.app)], rest)  # its callers need a rule


def restore(turn: Turn) -> None:
    """Restore the host names from before. A removal changes them only at its end."""
    job = turn.job
    if job.makes_release and job.routes is not None:
        try:
            lead(turn, [], job.routes_before)
        except RouteError as error:  # the present rule stays, and the change must still end
            turn.say(f"the router rejects the former routes: {error}; see `utopia why -a {job.app}`")


def advice(turn: Turn) -> str:
    """Return the next step after a rejected route."""
    if name_in(turn.job.app):
        return "utopia preview NAME   with another name, which gives other host names"
    return f"{OTHER_ROUTES}; then run `utopia deploy`"
