"""Ask the environment which application has a name."""

from __future__ import annotations

from dataclasses import replace

from utopia.base.errors import UtopiaError
from utopia.client.console.client import Console, app_path
from utopia.client.console.environments import Environment
from utopia.model.definition import Application, storing


class Deployed:
    """`problem`: why the answers are incomplete. `is_old`: the console is known to lack projects."""

    def __init__(self, saved: Environment) -> None:
        self._console = Console(saved)
        self._found: dict[str, Application | None] = {}
        self._live: set[str] = set()
        self.problem, self.is_old = "" if saved.url else "you are not logged in", False

    def holder(self, app: str) -> Application | None:
        """Return the application that is known to have TEAM/NAME. After one failure, no more requests are sent."""
        if app not in self._found and not self.problem:
            try:
                self._found[app] = self._asked(app)
            except UtopiaError as error:
                self.problem = error.what
        return self._found.get(app)

    def _asked(self, app: str) -> Application | None:
        if not self._found and not self._console.get("/v1/about").get("projects"):
            self.is_old = True
            self._live = {f"{each['team']}/{each['name']}" for each in self._console.get("/v1/apps")["apps"]}
        if not self.is_old:
            stored = self._console.get(app_path(app, "project"))["application"]
            return storing.load(stored) if stored else None
        if app not in self._live:
            return None
        document, (team, name) = self._console.get(app_path(app)), app.split("/")
        found = storing.load(document.get("application") or {"team": team, "name": name})
        return replace(
            found, config={key: found.config[key] for key in found.config.keys() - document.get("stored", ())}
        )
