"""Make a dead host one finding: what has stopped with it, and the commands that bring that back.

SSH alone proves nothing. A host is dead if its driver says so, or if other members have lost it and none still has it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from bootstrap.health import alerts, marathon, mesos, outage, zookeeper
from bootstrap.health.model import DEAD, STOPPED, Health, View
from bootstrap.health.notices import Notice
from bootstrap.topology.backup import ROLE as BACKUP_ROLE
from bootstrap.topology.model import ADMIN_ROLE, BASE_ROLE, Cluster, Node
from utopia_lib.model.databases import pair
from utopia_lib.model.definition import labels
from utopia_lib.model.names import data_folder, some

App = Mapping[str, Any]

_WITHOUT = {
    ADMIN_ROLE: "changes by bootstrap",
    "alerts": "alerts",
    BACKUP_ROLE: "backups and the archive",
    "registry": "the registry",
    "ingress": "the edge",
    "elasticsearch": "the log index",
    "failover-store": "the failover of databases",
}
# These alerts count members. The rules hold them back for a silent host, but the kernel of a frozen one still answers.
_COUNTING = (
    *("ZooKeeperMemberMissing", "FailoverStoreMemberMissing", "MesosRegistryNotWhole"),
    *("AgentGone", "AgentsUnreachable", "ElasticsearchYellow"),
)


def find(view: View, found: Iterable[Health], without_ssh: Collection[str]) -> set[str]:
    """Return those of the nodes `without_ssh` that the other members have lost too."""
    # The index keeps a node's last line for minutes.
    alive = {
        entry.node
        for entry in found
        if (entry.state == "ok" and entry.role != "logs") or (entry.wrong and "refuses connections" in entry.detail)
        if entry.role != BASE_ROLE
    }
    heard = {node: view.witnesses.get(node, {}).values() for node in without_ssh if node not in alive}
    return {node for node, answers in heard.items() if answers and not any(answers)}


def explained(
    view: View, found: Sequence[Health], notices: Sequence[Notice], dead: Collection[str], stopped: Collection[str]
) -> tuple[list[Health], list[Notice]]:
    """Return one row for each dead node, and the others. Its effects become `affected`. `stopped` is part of `dead`."""
    cluster = view.cluster
    nodes = [node for node in cluster.nodes if node.name in dead]
    has_agent = any(mesos.AGENT in node.roles for node in nodes)
    apps = marathon.first_answer(view, "/v2/apps?embed=apps.counts").get("apps") if has_agent else []
    data = {node.name: [app for app in apps or () if node.name in _hosts_of_data(app)] for node in nodes}
    causes = {*dead, *(app["id"][1:] for own in data.values() for app in own)}
    gone = {role for node in nodes for role in node.roles if all(each.name in dead for each in cluster.with_role(role))}
    dependent = {role for role in cluster.roles if _needed(cluster, role) & gone - {ADMIN_ROLE}} | gone
    drained = {each.node for each in notices if each.kind == "drain"}
    agents = (each.node for each in found if each.role == mesos.AGENT and each.state == "ok")
    target = next((name for name in agents if name and name not in dead and name not in drained), "HOST")

    def is_effect(entry: Health) -> bool:
        if entry.follows:
            return causes.issuperset(entry.follows)
        if entry.state == "firing":
            name = entry.detail.partition(" ")[0] if entry.role == alerts.ROLE else ""
            return name in _COUNTING or (name == "EdgeErrors" and any(data.values()))
        if entry.state == "unknown":  # the whole check was late
            return any(entry.role in node.roles for node in nodes) or entry.role in dependent
        return entry.wrong and (entry.role in dependent or (entry.role == outage.NAME and has_agent))

    rows = []
    for node in nodes:
        parts = [STOPPED if node.name in stopped else _evidence(view, node)]
        if roles := [_WITHOUT.get(role, role) for role in node.roles if role in gone]:
            parts.append(f"Stopped with it: {', '.join(roles)}")
        if mesos.AGENT in node.roles:
            parts += _of_applications(cluster, apps, data[node.name], causes, target)
        step = view.converge if node.name in stopped else _way_back(view, node, dead)
        rows.append(Health(BASE_ROLE, node.name, "failed", ". ".join(parts), step))
    rows += [
        Health(entry.role, entry.node, "affected", entry.detail) if is_effect(entry) else entry
        for entry in found
        if entry.node not in dead
    ]
    return rows, [each for each in notices if not (each.follows and causes.issuperset(each.follows))]


def _evidence(view: View, node: Node) -> str:
    witnesses = ", ".join(sorted(view.witnesses[node.name]))
    return f"{DEAD}: SSH does not reach it, and it is lost to {witnesses}. Start it again if you can"


def _way_back(view: View, node: Node, dead: Collection[str]) -> str:
    for role in (zookeeper.ROLE, mesos.MASTER):
        members = view.cluster.with_role(role)
        lost = [each.name for each in members if each.name in dead]
        if len(lost) > 1 and len(lost) > len(members) // 2:
            return f"start {some(lost)} again: nothing can be replaced without a majority of {role}"
    return view.command(f"node replace {node.name} --address NEW_ADDRESS")


def _of_applications(
    cluster: Cluster, apps: Sequence[App] | None, data: Sequence[App], named: Collection[str], target: str
) -> Iterator[str]:
    if apps is None:
        yield "No scheduler can say which applications have their data there"
        return
    for app in data:
        name, marks = app["id"][1:], app.get("labels") or {}
        if labels.STANDBY in marks:
            is_backed = name in outage.backed(apps) and pair.partner(name) not in named  # its health may be stale
            way = ", and needs no restore" if is_backed else f" (see utopia why -a {name})"
            yield f"The database {pair.first(name)} has lost one of its two members{way}"
            continue
        kind, restore = "application", f"utopia data restore --app {name} --to {target}"
        if labels.DATABASE in marks:
            kind, restore = "database", f"utopia database restore {name} --at latest --to {target}"
        is_saved = cluster.with_role(BACKUP_ROLE) and labels.PREVIEW not in marks
        yield f"The {kind} {name} is down" + (
            f" (if the host is lost: {restore})" if is_saved else ", and has no backup"
        )
    short = [
        f"{app['id'][1:]} ({running} of {app['instances']})"
        for app in apps
        if (running := app.get("tasksRunning", 0)) < app.get("instances", 0) and app["id"][1:] not in named
    ]
    if short:
        yield f"Instances are missing: {some(short)}"


def _hosts_of_data(app: App) -> set[str]:
    volumes = (app.get("container") or {}).get("volumes") or ()
    if not app.get("instances") or all(each.get("hostPath") != data_folder(app["id"][1:]) for each in volumes):
        return set()
    return {each[-1] for each in app.get("constraints") or () if each[0] == "hostname" and each[1] in ("IS", "CLUSTER")}


def _needed(cluster: Cluster, role: str) -> set[str]:
    """Return the roles that a role needs, also through others."""
    return {name for each in cluster.roles[role].needs for name in (each, *_needed(cluster, each))}
