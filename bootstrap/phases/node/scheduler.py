"""Call the scheduler: its drains, and the applications that keep data on a host."""

from __future__ import annotations

import urllib.parse
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from bootstrap.base.errors import NotReadyError
from bootstrap.health import marathon
from bootstrap.health.tls import ca_of
from bootstrap.phases import Context
from bootstrap.phases.node import members
from bootstrap.smoke.marathon import Marathon
from bootstrap.topology.model import Cluster
from utopia.names import data_folder

PROVIDER = "utopia-scheduler"


@dataclass(frozen=True, slots=True)
class Task:
    """A task on a host that is drained. `state`: moving, blocked or stopping."""

    app: str
    state: str
    reason: str = ""
    message: str = ""


@dataclass(frozen=True, slots=True)
class Drain:
    """The drain of a host. `stop`: the applications whose downtime is accepted."""

    host: str
    by: str = ""
    state: str = "drained"
    stop: tuple[str, ...] = ()
    tasks: tuple[Task, ...] = ()

    @classmethod
    def of(cls, document: Mapping[str, Any]) -> Drain:
        """Read an answer of the scheduler."""
        tasks = tuple(Task(each["app"], each["state"], each["reason"], each["message"]) for each in document["tasks"])
        return cls(document["host"], document["by"], document["state"], tuple(document.get("stop", ())), tasks)


def can_drain(cluster: Cluster) -> bool:
    """Return whether the environment has our scheduler."""
    return bool(cluster.with_role(marathon.ROLE)) and cluster.roles[marathon.ROLE].provider == PROVIDER


class Scheduler:
    """The schedulers of an environment. Requests raise NotReadyError if none leads."""

    def __init__(self, context: Context) -> None:
        scheme, port = context.cluster.scheme(marathon.ROLE, "http"), context.cluster.port(marathon.ROLE, "http")
        urls = [f"{scheme}://{node.address}:{port}" for node in members.living_first(context, marathon.ROLE)]
        login, ca = members.operator(context, marathon.SECRET), ca_of(context.cluster, marathon.ROLE, "http")
        self._api = Marathon(urls, login, ca)

    def drains(self) -> dict[str, Drain]:
        """Return all drains by host."""
        return {each["host"]: Drain.of(each) for each in self._existing("GET", "/v2/drains")["drains"]}

    def preview(self, host: str) -> Drain:
        """Return what a drain would meet now."""
        return Drain.of(self._existing("GET", f"{_path(host)}?preview=true"))

    def begin(self, host: str, by: str, stop: Iterable[str]) -> None:
        """Start or change a drain."""
        self._existing("PUT", _path(host), {"by": by, "stop": sorted(stop)})

    def end(self, host: str) -> None:
        """End a drain, if there is one."""
        self._api.ask("DELETE", _path(host))

    def applications(self) -> list[dict[str, Any]]:
        """Return all applications, with the counts of their tasks."""
        return list(self._existing("GET", "/v2/apps?embed=apps.counts")["apps"])

    def with_data(self, hosts: Collection[str]) -> list[tuple[str, str]]:
        """Return host and TEAM/NAME of the applications that keep their `data` on these hosts."""
        return [
            (constraint[-1], app["id"][1:])
            for app in self._existing("GET", "/v2/apps")["apps"]
            for volume in (app.get("container") or {}).get("volumes", ())
            if volume.get("hostPath") == data_folder(app["id"][1:])
            for constraint in app.get("constraints", ())
            if constraint[:2] in (["hostname", "IS"], ["hostname", "CLUSTER"]) and constraint[-1] in hosts
        ]

    def _existing(self, method: str, path: str, body: Any = None) -> Any:
        found = self._api.ask(method, path, body)
        if found is None:
            raise NotReadyError(
                f"the scheduler does not know {method} {path}",
                cause="its leader runs an older release, which cannot drain",
                next_step="bootstrap cluster --only salt,marathon; then run the same command again",
            )
        return found


def _path(host: str) -> str:
    return f"/v2/drains/{urllib.parse.quote(host, safe='')}"
