"""Deploy, call, scale, change under load, and remove an application. If all is in place, only check it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from bootstrap.base.errors import NotReadyError, VerifyError
from bootstrap.health import unserved
from bootstrap.smoke import sample
from bootstrap.smoke.edge import Edge, SteadyCallers
from bootstrap.smoke.marathon import Marathon, healthy

DEPLOY_SECONDS = 300.0  # for an application or a change, on a slow machine where other phases run at the same time
ROUTE_SECONDS = 30.0  # from a healthy instance to its first request
_HELLO = "version 1"
_AFTERWARDS = 30  # requests that the new version must answer alone

Log = Callable[[str], None]


@dataclass(frozen=True, slots=True)
class Proof:
    """`edges`: all edge nodes; `domain`: that of the environment."""

    marathon: Marathon
    edges: Sequence[Edge]
    domain: str

    def holds(self) -> bool:
        """Return whether the sample application has its definition, is healthy, and is served by every edge."""
        wanted = self._hello()
        found = self.marathon.app(sample.HELLO)
        if found is None or not sample.is_as_wanted(found, wanted):
            return False
        if self.marathon.app(sample.SCRATCH) is not None:  # left behind by an interrupted run
            return False
        if found.get("deployments") or not healthy(found) == found["instances"] >= 1:
            return False
        if not all(sample.HELLO in edge.rules() for edge in self.edges):
            return False
        for edge in self.edges:
            self._await_served(edge, sample.HELLO, text=_HELLO)
        return True

    def show(self, log: Log) -> str:
        """Run all steps with a copy of the application, remove the copy, and return a summary."""
        try:
            log("deploying the sample application")
            self._start(self._scratch("version 1", 2))
            self._await_live(sample.SCRATCH, 2)
            summary = self._change(log)
            self._start(self._hello())  # its instances start while those of the copy drain
        finally:
            self._remove(log)
        self._await_live(sample.HELLO, sample.INSTANCES, text=_HELLO)
        for edge in self.edges:
            _await_unserved(edge, self._host(sample.SCRATCH))
        return summary

    def _start(self, definition: dict[str, Any]) -> None:
        self.marathon.put(definition)
        self.edges[0].save(sample.rule(definition["id"], self.domain))

    def _await_live(self, app: str, instances: int, *, text: str = "") -> None:
        self.marathon.await_healthy(app, instances, DEPLOY_SECONDS)
        for edge in self.edges:
            self._await_served(edge, app, text=text)

    def _change(self, log: Log) -> str:
        log("scaling it and rolling a new version under load")
        with SteadyCallers(self.edges[0], self._host(sample.SCRATCH)) as callers:
            self.marathon.scale(sample.SCRATCH, 3)
            self.marathon.await_healthy(sample.SCRATCH, 3, DEPLOY_SECONDS)
            self.marathon.put(self._scratch("version 2", 3))
            self.marathon.await_healthy(sample.SCRATCH, 3, DEPLOY_SECONDS)
            self._await_served(self.edges[0], sample.SCRATCH, text="version 2")
            callers.await_more(_AFTERWARDS, ROUTE_SECONDS)
        if callers.failures or not callers.answers:
            raise VerifyError(
                f"{callers.failures.total()} of {callers.answers} requests failed while a new version was rolled",
                where=f"{self._host(sample.SCRATCH)} at {self.edges[0].node}",
                lines=[f"{count} times: {what}" for what, count in callers.failures.most_common(5)],
                cause="an instance stopped before the router had removed it",
                next_step="bootstrap status; then run the same command again",
            )
        return f"scaled and changed under load: {callers.answers} requests, none failed"

    def _remove(self, log: Log) -> None:
        log("removing the copy")
        self.marathon.remove(sample.SCRATCH)
        self.edges[0].forget(sample.SCRATCH)
        self.marathon.await_gone(sample.SCRATCH, DEPLOY_SECONDS)

    def _await_served(self, edge: Edge, app: str, *, text: str = "") -> None:
        """Wait until the edge serves the application. Blame the edge only if the scheduler offers it healthy tasks."""
        try:
            edge.await_status(self._host(app), 200, ROUTE_SECONDS, text=text)
        except NotReadyError as error:
            answer = self.marathon.ask("GET", f"/v2/apps{app}?embed=app.counts&embed=app.tasks", missing={})
            found = answer.get("app", {})
            if unserved.lacks_results(found):
                cause, next_step = unserved.NO_RESULTS, f"{unserved.restart(app)}; then run the same command again"
            elif not found.get("tasksHealthy"):
                cause, next_step = "the scheduler no longer reports a healthy task of it", "bootstrap status"
            else:
                raise
            raise NotReadyError(
                f"{edge.node} does not serve {app} within {ROUTE_SECONDS:g} s",
                where="Marathon",
                lines=error.lines,
                cause=cause,
                next_step=next_step,
            ) from error

    def _hello(self) -> dict[str, Any]:
        return sample.application(sample.HELLO, instances=sample.INSTANCES, version=_HELLO)

    def _scratch(self, version: str, instances: int) -> dict[str, Any]:
        return sample.application(sample.SCRATCH, instances=instances, version=version)

    def _host(self, app: str) -> str:
        return sample.hosts(app, self.domain)[0]


def _await_unserved(edge: Edge, host: str) -> None:
    """Wait until an unused host name gets an error page, never another application."""
    try:
        edge.await_status(host, 404, ROUTE_SECONDS)
    except NotReadyError as error:
        raise NotReadyError(
            f"{host} is still routed after its application was removed",
            where=error.where,
            lines=error.lines,
            cause=error.cause,
            next_step=error.next_step,
        ) from error
