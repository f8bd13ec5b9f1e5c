"""Choose the source of the Mesos masters' log: a majority, one intact copy, or the agents, which register again."""

from __future__ import annotations

from functools import partial

from bootstrap.base.errors import NotReadyError, RefusedError
from bootstrap.health import View, marathon, mesos, status
from bootstrap.health.net import open_ports
from bootstrap.health.stores import way_back
from bootstrap.operations.stores import majority
from bootstrap.operations.stores.repair import Repair, Survey, Way, way
from bootstrap.phases.live import members
from bootstrap.ssh import folder_copy
from bootstrap.topology import stores

_NO_SOURCE = "-"
_CONTENT = "the list of agents, and any weights, quotas and maintenance that you have set in Mesos"


def choose(context: Repair, found: Survey) -> Way | None:
    """Return the next way, or None if all masters are intact and serve."""
    chosen = majority.choose(found) if majority.suffices(found) else _without_majority(context, found)
    if chosen and not members.serving(context, stores.ZOOKEEPER):
        raise RefusedError("the masters need ZooKeeper, which does not serve", next_step=way_back(stores.ZOOKEEPER))
    return chosen


def _without_majority(context: Repair, found: Survey) -> Way:
    found.require_all()
    intact = majority.intact(found)
    noted = (copy.repair for copy in found.copies.values() if copy.repair in (*intact, _NO_SOURCE))
    source = next(noted, intact[0] if intact else _NO_SOURCE)
    action, loss = f"gives all masters the log of {source}", f"Lost: what {source} has missed of {_CONTENT}."
    if source == _NO_SOURCE:
        action, loss = "starts the masters with an empty log", f"Lost: {_CONTENT}."
    losses = (loss, "The agents register again, and their tasks keep running. The schedulers stop meanwhile.")
    return way(action, context.nodes, partial(_replace, source), losses)


def _replace(source: str, context: Repair) -> None:
    folder = f"{stores.folders(context.cluster, stores.MASTER)[0]}/replicated_log"
    context.note(source)
    # The masters would call the tasks of a forgotten agent unknown, and a scheduler would then replace them all.
    _schedulers(context, "stop")
    context.systemctl("stop", *context.nodes)
    for node in (each for each in context.nodes if each != source):
        context.change(node, "aside")
        if source != _NO_SOURCE:
            folder_copy.copy(context.hosts, folder, source, node)
    context.start(*context.nodes)
    try:
        context.wait(partial(_unregistered, context), "not all agents have registered again")
    except NotReadyError as error:  # one broken agent must not leave all others without a scheduler
        for line in error.lines:
            context.report.warning(f"{line}, so its tasks will be replaced")
    _schedulers(context, "start")
    context.note("")


def _schedulers(context: Repair, verb: str) -> None:
    for node in context.cluster.with_role(marathon.ROLE):
        unit = context.cluster.roles[marathon.ROLE].unit
        context.shell(node.name, f"systemctl {verb} {unit}", f"cannot {verb} {unit}")


def _unregistered(context: Repair) -> list[str]:
    """Return a line for each agent that runs, and that the leader does not know."""
    cluster = context.cluster
    port = cluster.port(mesos.AGENT, "http")
    agents = {node.name: (str(node.address), port) for node in cluster.with_role(mesos.AGENT)}
    if not agents:
        return []
    rows = mesos.check(View(cluster, status.operator(cluster.env), members.SECONDS))
    known = {row.node for row in rows if row.role == mesos.AGENT and not row.wrong}
    closed = open_ports(agents.values(), seconds=members.SECONDS)
    return [f"{name} has not registered" for name, where in agents.items() if name not in known and not closed[where]]
