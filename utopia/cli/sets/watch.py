"""Send a set to the console, and show its progress. The console conducts it, so this can stop at any time."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Sequence
from typing import Any, Protocol

from utopia.cli.database import creation
from utopia.cli.deploy.busy import ASK_SECONDS
from utopia.client.console.turn import Turn
from utopia.client.screen import layout
from utopia.client.screen.output import Screen
from utopia_lib.base.errors import Exit, UtopiaError
from utopia_lib.console.client import AwayError, Console, LostError, error_of
from utopia_lib.console.following import LOST, follow

Json = dict[str, Any]

_GOOD = ("deployed", "removed", "unchanged")
_ATTEMPTS = 3


class _Deployment(Protocol):
    screen: Screen
    console: Console
    app: str
    wait: float
    paused: int
    turn: Turn | None

    @property
    def wants_verdict(self) -> bool: ...
    def of_database(self, app: str) -> _Deployment: ...
    def followed(self, started: Json) -> int: ...
    def unchanged(self, plan: Json) -> int: ...


def submit(steps: Sequence[tuple[_Deployment, Json, Json]]) -> Watch:
    """Build the missing images of databases, and send the requests. Each step has its request and its plan."""
    first = steps[0][0]
    due = [each for _, _, plan in steps for each in plan.get("databases", ())]
    wanted = {
        "members": [
            {"app": own.app, "request": request, "ticket": own.turn.ticket if own.turn else ""}
            for own, request, _ in steps
        ],
        "images": creation.build(first.screen, first.console, due),
        "wait": first.wait,
        "verdict": first.wants_verdict,
    }
    accepted = send(first.console, wanted)
    for own, _, _ in steps:
        if own.turn:
            own.turn.hand_over()
    first.screen.json({"accepted": accepted})
    if len(steps) > 1:
        first.screen.gap()
        first.screen.line(f"The platform has accepted the set {accepted['id']}. This command only watches from now on.")
    return Watch(first.screen, first.console, accepted)


def send(console: Console, wanted: Json) -> Json:
    """Return the accepted set. Its id makes it safe to repeat the request."""
    path = f"/v1/sets/{os.urandom(8).hex()}"
    return console.insist(lambda: _confirmed(console, path, wanted))


def _confirmed(console: Console, path: str, wanted: Json) -> Json:
    reason = "the connection was closed"
    for attempt in range(_ATTEMPTS):
        time.sleep(attempt * ASK_SECONDS)
        try:
            for document in filter(None, console.stream(path, method="PUT", body=wanted)):
                if "error" in document:
                    raise error_of(document)
                return dict(document)
        except LostError as error:
            reason = str(error)
        except UtopiaError as error:
            if error.status != Exit.UNREACHABLE:
                raise
            reason = error.lines[0] if isinstance(error, AwayError) else error.what.partition(";")[0]
    steps = ["utopia status --all    shows whether it has started", "or run the same command again"]
    raise UtopiaError("the console has not confirmed the request", Exit.UNREACHABLE, cause=reason, next_steps=steps)


def stop(screen: Screen, console: Console, name: str) -> int:
    """Stop a set, and show what has become of its members."""
    watch = Watch(screen, console, console.delete(f"/v1/sets/{name}"))
    watch.wait_for(lambda: False)
    screen.json({"stop": watch.state})
    status, members = int(watch.state["end"]["status"]), watch.state["members"]
    words = {"failed": "rolled back"} if status == Exit.ROLLED_BACK else {}
    screen.lines(layout.table([(each["app"], words.get(each["result"], each["result"])) for each in members]))
    if done := [each["app"] for each in members if each["result"] == "deployed"]:
        screen.line("What was deployed before the stop stays live.")
        screen.lines(
            layout.steps("next: ", [f"utopia releases -a {app}    find a release to return to" for app in done])
        )
    if status in (Exit.OK, Exit.CONTINUES):
        raise UtopiaError("the set has ended before the stop", Exit.INVALID, next_steps=["utopia status --all"])
    return status if status == Exit.NOT_ROLLED_BACK else Exit.OK


class Watch:
    """`state`: the set as the console has last reported it."""

    def __init__(self, screen: Screen, console: Console, state: Json) -> None:
        self._screen, self._console, self.state = screen, console, state

    @property
    def goes_on(self) -> bool:
        """Return whether the platform still conducts the set."""
        return not self.state["end"]

    @property
    def next_steps(self) -> list[str]:
        """Return the commands for a set that goes on."""
        return ["utopia status --all    see how far it is", f"utopia rollback --stop-set {self.state['id']}    stop it"]

    def result(self, app: str) -> str:
        """Return the last known result of an application, for which a change of its database counts, too."""
        own = [each["result"] for each in self._own(app)]
        changed = (each for each in own if each != "unchanged")
        return str(next((each for each in own if each not in _GOOD), next(changed, "unchanged")))

    def is_left_out(self, app: str) -> bool:
        """Return whether an application has not started, and will not, because of another one."""
        return all(map(self._is_left_out, self._own(app)))

    def _own(self, app: str) -> list[Json]:
        return [each for each in self.state["members"] if app == (each["user"] or each["app"])]

    def _is_left_out(self, member: Json) -> bool:
        is_untouched = member["result"] == "not started" and not member.get("end")
        return is_untouched and not self.goes_on and any(each.get("end") for each in self.state["members"])

    def alone(self, own: _Deployment, plan: Json, *, detach: bool) -> int:
        """Show a set of one application, and return the exit status."""
        try:
            status = Exit.OK if detach else self.show(own, plan)
        except KeyboardInterrupt:
            status = Exit.INTERRUPTED
        if self.state["members"][-1]["result"] == "not started" and not self.state["end"]:
            self._screen.line(f"The platform deploys the databases, and then {own.app}.")
            self._screen.lines(layout.steps("next: ", self.next_steps))
        return status

    def show(self, own: _Deployment, plan: Json) -> int:
        """Show an application after its databases, and return the exit status. Raise UtopiaError if one is refused."""
        *databases, last = (
            index for index, each in enumerate(self.state["members"]) if own.app == (each["user"] or each["app"])
        )
        for index in databases:
            app = self.state["members"][index]["app"]
            with self._screen.about(self._screen.file, app):
                status = self._member(index, own.of_database(app), {})
            if status:
                if self.state["members"][index]["result"] == "failed":
                    self._screen.line(f"{own.app} was not changed. The same command continues when {app} can start.")
                return status
        return self._member(last, own, plan)

    def _member(self, index: int, own: _Deployment, plan: Json) -> int:
        def result() -> str:
            return str(self.state["members"][index]["result"])

        self.wait_for(lambda: result() != "not started")
        member, status = self.state["members"][index], 0
        if self._is_left_out(member):
            self._screen.line(f"{own.app} was not changed, because the set has stopped.")
            return Exit.OK
        if member["started"] and result() != "unknown":
            self._screen.gap()
            if member["user"]:
                self._screen.line(f"Deploying the database {own.app}.")
            status = own.followed(member)
        elif not member["user"] and (member["release"] or result() == "unchanged"):
            watch = plan.get("watch") if plan["release"] == member["release"] else None
            if result() in ("watched", "failed"):
                watch = watch or {"text": f"This is deployed already as release {member['release']}."}
            status = own.unchanged({"release": member["release"], "watch": watch, "stores": plan.get("stores")})
        if status in (Exit.CONTINUES, Exit.INTERRUPTED) and not own.paused:
            return status
        self.wait_for(lambda: result() in _GOOD)
        if result() == "continues":
            return status
        own.paused = 0
        if result() in _GOOD:
            return Exit.OK
        end = self.state["members"][index].get("end") or self.state["end"]
        if end["error"]:
            raise error_of(end)
        return int(end["status"])

    def wait_for(self, condition: Callable[[], bool]) -> None:
        """Read states until the condition holds, or the set has ended."""
        while not (self.state["end"] or condition()):
            for document in follow(self._console, f"/v1/sets/{self.state['id']}", dict, patient=True):
                self._note(document)
                if self.state["end"] or condition():
                    return

    def _note(self, document: Json) -> None:
        if document is LOST:
            self._screen.line("Connection lost. The platform continues. Reconnecting...")
        elif "members" in document:
            if document["waiting"] not in ("", self.state["waiting"]):
                self._screen.line(f"Waiting: {document['waiting']}.")
            self.state = document
