"""Get applications ready for their backup: check the folder, and have the agent run the `backup` command.

Each team has its own queue, so commands that hang keep only those of the same team waiting.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Generator, Sequence
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass, replace

from services.backup.data import applications, primaries
from services.backup.data.agents import AgentError, Agents
from services.backup.data.applications import Application
from services.backup.settings import Settings
from utopia_lib.backups.errors import PartError

OF_A_TEAM = 4  # applications at once
ON_A_HOST = 12  # commands at once, and as many checks: an agent accepts 32 connections of one caller
START_SECONDS = 3600.0  # no command starts later, so that a team's queue of hanging commands has an end
INSTANCE_SECONDS = 120.0  # for a healthy instance, as during a deployment
POLL_SECONDS = 1.0


@dataclass(frozen=True, slots=True)
class Outcome:
    """`exists`: the host has the folder. `prepared`: the command has succeeded. `folder`: the subfolder to save."""

    app: Application
    exists: bool = True
    prepared: bool = False
    folder: str = ""
    error: PartError | None = None


def outcomes(settings: Settings, agents: Agents, apps: Sequence[Application]) -> Generator[Outcome, None, None]:
    """Yield each application as soon as it is ready, or has failed. Closing this early stops the commands."""
    work = _Work(settings, agents)
    teams = {app.id.partition("/")[0] for app in apps}
    queues = {team: ThreadPoolExecutor(OF_A_TEAM, f"backup-{team}") for team in teams}
    try:
        for done in as_completed([queues[app.id.partition("/")[0]].submit(work.outcome, app) for app in apps]):
            yield done.result()
    except BaseException:
        agents.stop.set()
        raise
    finally:
        for queue in queues.values():
            queue.shutdown(wait=False, cancel_futures=True)


class _Work:
    """What the threads of one backup share."""

    def __init__(self, settings: Settings, agents: Agents) -> None:
        self._settings, self._agents = settings, agents
        self._checks = {host: threading.Semaphore(ON_A_HOST) for host in agents.urls}
        self._commands = {host: threading.Semaphore(ON_A_HOST) for host in agents.urls}
        self._last_start = time.monotonic() + START_SECONDS

    def outcome(self, app: Application) -> Outcome:
        try:
            app = self._current(app) if app.members else app
            if not (exists := self._exists(app)) and app.serving:  # it may have moved or gone since it was listed
                app = self._current(app)
                exists = self._exists(app)
            if not exists or not app.has_command:
                return Outcome(app, exists)
            app = self._settled(app)
            try:
                return self._prepared(app)
            except AgentError:
                now = self._current(app)
                if now.serving == app.serving:
                    raise
            app = self._settled(now)  # the instance was replaced under the command, so it gets a second attempt
            return self._prepared(app)
        except PartError as error:
            return Outcome(app, error=error)

    def _current(self, app: Application) -> Application:
        """Return its present state. A removed application leaves its folder, as a stopped one does."""
        end = min(time.monotonic() + INSTANCE_SECONDS, self._last_start)
        while found := applications.one(self._settings, app.id):
            try:
                return primaries.located(self._agents, found)
            except PartError:  # a standby is about to take over
                if time.monotonic() >= end or self._agents.stop.wait(POLL_SECONDS):
                    raise
        return replace(app, instances=0, serving=frozenset())

    def _exists(self, app: Application) -> bool:
        with self._checks[self._host(app)]:
            room = self._agents.ask("GET", app.host, f"/v1/moves/{app.folder}/room")
        if room.get("moved_to"):
            raise AgentError(app.host, f"the data has moved to {room['moved_to']}; run `utopia why -a {app.id}`")
        if room.get("lost"):  # a copy of the new folder would push out those with the data
            ways = f"run `utopia data restore -a {app.id}`, or give up its data with `utopia data accept -a {app.id}`"
            raise AgentError(app.host, f"the folder was lost or emptied; {ways}")
        return bool(room["exists"])

    def _host(self, app: Application) -> str:
        if not app.host:
            raise PartError("it is not bound to one host, so its current folder is unknown")
        if app.host not in self._agents.urls:
            raise AgentError(app.host, "it is no agent of this environment")
        return app.host

    def _settled(self, app: Application) -> Application:
        """Return the application when it is healthy or stopped. After the wait, the command is tried anyway."""
        end = min(time.monotonic() + INSTANCE_SECONDS, self._last_start)
        while True:
            now = self._current(app)
            if now.serving or not now.instances or time.monotonic() >= end or self._agents.stop.wait(POLL_SECONDS):
                return now

    def _prepared(self, app: Application) -> Outcome:
        if not (app.has_command and app.instances):  # the files of a stopped application need no command
            return Outcome(app)
        with self._commands[self._host(app)]:
            if time.monotonic() >= self._last_start or self._agents.stop.is_set():
                raise PartError("the backup command was not started, because other commands took too long")
            answer = self._agents.ask("POST", app.host, f"/v1/backups/{app.folder}/prepare")
        return Outcome(app, prepared=True, folder=answer["folder"])
