"""Conduct a set for a console of 0.4.0, which has no sets."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from utopia.base.errors import UtopiaError
from utopia.cli.deploy.deployment import Deployment

Json = dict[str, Any]

_DONE = {"deploy": "deployed", "remove": "removed"}


class Conductor:
    """Replaces the `Watch` of a set, and starts each member when it is to be shown."""

    goes_on = False  # without this command
    next_steps: Sequence[str] = ()

    def __init__(self, steps: Sequence[tuple[Deployment, Json, Json]]) -> None:
        self._requests = {own.app: request for own, request, _ in steps}
        self._results: dict[str, str] = {}

    def show(self, own: Deployment, plan: Json) -> int:
        """Change an application after its databases, and return the exit status. Raise UtopiaError for a refusal."""
        request, own.sends_sets = self._requests[own.app], False
        self._results[own.app] = _DONE[request["do"]] if plan["changed"] else "unchanged"
        try:
            return own.run(request)
        except UtopiaError as error:  # earlier members were changed. Such a console sends only the whole sentence
            error.what = error.what.replace("nothing was changed", f"{own.app} was not changed")
            raise

    def result(self, app: str) -> str:
        """Return the result of an application that has succeeded."""
        return self._results[app]
