"""Check Marathon, whatever the provider: find the leader, and query it about deployments and tasks."""

from __future__ import annotations

import datetime
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from bootstrap.base.events import amount
from bootstrap.health import exits, recovery
from bootstrap.health.mesos import read
from bootstrap.health.model import Health, State, View
from bootstrap.health.net import Login, UnansweredError, first, gather
from bootstrap.health.tls import ca_of
from bootstrap.topology.model import Node

ROLE = "marathon"
SECRET = "marathon-operator"  # noqa: S105 - its name
OLD_SECONDS = 30 * 60  # a deployment that takes longer waits for something


@dataclass(frozen=True, slots=True)
class Instance:
    """The answer of one instance. `leader` is host:port; `why`: the reason if there is no answer."""

    leader: str = ""
    framework: str = ""
    why: str = ""
    status: int | None = None
    store: recovery.Recovery | None = None


@dataclass(frozen=True, slots=True)
class Work:
    """The leader's work. `oldest`: seconds since the start of the oldest deployment."""

    apps: int
    tasks: int
    unhealthy: int
    deployments: int
    oldest: float = 0.0

    def __str__(self) -> str:
        parts = [amount(self.apps, "application"), amount(self.tasks, "task"), amount(self.deployments, "deployment")]
        parts += [f"{self.unhealthy} unhealthy"] if self.unhealthy else []
        return ", ".join(parts)


def ask(address: str, port: int, login: Login, *, ca: Path | None = None, seconds: float) -> Instance:
    """Return the leader, and whether Mesos knows the framework."""
    try:
        leader = read(address, port, "/v2/leader", login, ca=ca, seconds=seconds)
        info = read(address, port, "/v2/info", login, ca=ca, seconds=seconds)
        return Instance(str(leader.get("leader") or ""), str(info.get("frameworkId") or ""))
    except UnansweredError as error:
        return Instance(why=str(error))


def work(
    address: str,
    port: int,
    login: Login,
    *,
    ca: Path | None = None,
    seconds: float,
    now: datetime.datetime | None = None,
) -> Work:
    """Return the leader's numbers. Raise UnansweredError."""
    apps = read(address, port, "/v2/apps?embed=apps.counts", login, ca=ca, seconds=seconds)["apps"]
    deployments = read(address, port, "/v2/deployments", login, ca=ca, seconds=seconds)
    now = now or datetime.datetime.now(datetime.UTC)
    began = [datetime.datetime.fromisoformat(str(each["version"])) for each in deployments]
    return Work(
        apps=len(apps),
        tasks=sum(app.get("tasksRunning", 0) for app in apps),
        unhealthy=sum(app.get("tasksUnhealthy", 0) for app in apps),
        deployments=len(deployments),
        oldest=max(((now - each).total_seconds() for each in began), default=0.0),
    )


def applications(view: View) -> list[dict[str, Any]]:
    """Return all applications, or none if no scheduler answers."""
    return list(first_answer(view, "/v2/apps?embed=apps.counts&embed=apps.deployments").get("apps", ()))


def first_answer(view: View, path: str) -> dict[str, Any]:
    """Return the first answer of any scheduler, so that a dead one costs no time."""
    cluster, login = view.cluster, view.logins.get(SECRET)
    if login is None or not (nodes := cluster.with_role(ROLE)):
        return {}
    port, ca = cluster.port(ROLE, "http"), ca_of(cluster, ROLE, "http")
    try:
        jobs = [partial(read, str(node.address), port, path, login, ca=ca, seconds=view.seconds) for node in nodes]
        return dict(first(jobs))
    except UnansweredError:
        return {}


def check(view: View) -> list[Health]:
    """Check every instance, and the leader's work."""
    login = view.logins.get(SECRET)
    if login is None:
        return [Health(ROLE, "", "failed", "no operator's login yet: this environment is not set up", view.converge)]
    nodes = view.cluster.with_role(ROLE)
    port = view.cluster.port(ROLE, "http")
    jobs = {node.name: partial(_asked, view, node, port, login) for node in nodes}
    asked = gather(jobs, view.seconds + 0.3)
    instances = {name: answer or Instance(why="does not answer in time") for name, answer in asked.items()}
    addresses = {f"{node.address}:{port}": node for node in nodes}
    found = [_judge(view, node, instances[node.name], f"{node.address}:{port}") for node in nodes]
    store = next((each.store for each in instances.values() if each.store), recovery.Recovery())
    whole = [_whole(view, instances, addresses, login)] if store.state == recovery.WHOLE else []
    return [*found, *whole, *recovery.findings(view, store)]


def _asked(view: View, node: Node, port: int, login: Login) -> Instance:
    ca = ca_of(view.cluster, ROLE, "http")
    instance = ask(str(node.address), port, login, ca=ca, seconds=view.seconds / 2)
    if instance.why == "refuses connections":
        return Instance(why=instance.why, status=exits.last(view, node.name, view.unit(ROLE)))
    if instance.leader != f"{node.address}:{port}":
        return instance
    try:
        found = read(str(node.address), port, recovery.PATH, login, ca=ca, seconds=view.seconds / 2)
    except UnansweredError:
        return instance  # Marathon and older releases do not know the path
    return replace(instance, store=recovery.Recovery.of(found))


def _judge(view: View, node: Node, instance: Instance, own: str) -> Health:
    if instance.why:
        advice = exits.advice(instance.status)
        text = f"{instance.why}; {advice}" if advice else instance.why
        return Health(ROLE, node.name, "failed", text, view.journal(node.name, view.unit(ROLE)))
    if not instance.leader:
        return Health(ROLE, node.name, "failed", "knows no leader", view.journal(node.name, view.unit(ROLE)))
    return Health(ROLE, node.name, "ok", "leader" if instance.leader == own else "standby")


def _whole(view: View, instances: Mapping[str, Instance], nodes: Mapping[str, Node], login: Login) -> Health:
    leaders = sorted({instance.leader for instance in instances.values() if instance.leader})
    missing = tuple(name for name, instance in instances.items() if instance.why)
    answering = len(instances) - len(missing)
    if len(leaders) != 1:
        text = f"more than one leader: {', '.join(leaders)}" if leaders else f"no leader ({_of(answering, instances)})"
        return Health(ROLE, "", "failed", text, view.converge)
    node = nodes.get(leaders[0])
    if node is None:
        return Health(ROLE, "", "failed", f"{leaders[0]} leads, which is in no file", view.converge)
    if not any(instance.framework for instance in instances.values()):
        text = f"leader {node.name}, and Mesos has not registered its framework"
        return Health(ROLE, "", "failed", text, view.journal(node.name, view.unit(ROLE)))
    try:
        port, ca = view.cluster.port(ROLE, "http"), ca_of(view.cluster, ROLE, "http")
        done = work(str(node.address), port, login, ca=ca, seconds=view.seconds / 2)
    except UnansweredError as error:
        return Health(ROLE, node.name, "failed", f"leads, and {error}", view.journal(node.name, view.unit(ROLE)))
    text = f"leader {node.name}, {_of(answering, instances)}; {done}"
    state: State = "ok" if answering == len(instances) else "degraded"
    if done.oldest > OLD_SECONDS:
        text += f", the oldest for {done.oldest / 60:.0f} minutes: it waits for resources or for healthy instances"
        state, missing = "degraded", ()
    return Health(ROLE, "", state, text, "" if state == "ok" else view.converge, follows=missing)


def _of(answering: int, instances: Mapping[str, Any] | Sequence[Any]) -> str:
    return f"{answering} of {len(instances)} instances answer"
