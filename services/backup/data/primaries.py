"""Find the member of a pair that has all rows. Backups and the archive are of the database, whichever that is."""

from __future__ import annotations

import json
from dataclasses import replace
from urllib.parse import urlencode

from services.backup.data.agents import AgentError, Agents
from services.backup.data.applications import Application
from utopia_lib.backups.errors import PartError

_OLDEST = 30.0  # s of a report that describes the present


def located(agents: Agents, app: Application) -> Application:
    """Return it with the folder and the host of its primary, if it has a twin. Raise PartError."""
    if not app.members:
        return app
    reasons = []
    # The one that was the primary last comes first, so that only one request waits for a dead host.
    for member in sorted(app.members, key=lambda each: each.folder != _LAST.get(app.id)):
        try:
            if _is_primary(agents, member):
                _LAST[app.id] = member.folder
                return replace(member, id=app.id, members=app.members)
        except AgentError as error:
            reasons.append(f"; {error}")
    raise PartError(f"neither member is the primary now{''.join(reasons)}")


_LAST: dict[str, str] = {}


def _is_primary(agents: Agents, member: Application) -> bool:
    names = [("of", f"{member.folder}:{task}") for task in member.serving]
    answers = agents.ask("GET", member.host, f"/v1/databases?{urlencode(names)}")["databases"] if names else {}
    for answer in answers.values():
        try:
            report = json.loads(answer["report"])
            if report["role"] == "primary" and abs(answer["now"] - report["at"]) < _OLDEST:
                return True
        except (ValueError, LookupError, TypeError):  # the team can write anything there
            continue
    return False
