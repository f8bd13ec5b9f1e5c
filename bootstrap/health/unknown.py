"""Keep "this computer cannot reach it" apart from "it has failed"."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bootstrap.base.errors import OperatorError
from bootstrap.health import mesos
from bootstrap.health.model import Health, View
from bootstrap.ssh import tunnel
from bootstrap.ssh.tunnel.errors import NO_WAY
from bootstrap.topology.model import BASE_ROLE, Cluster

# Findings about these roles come from Mesos' leader and from the log index, so they hold without the node.
_REPORTED = (mesos.AGENT, "logs")
# How checks describe what they miss when members give no answer.
_MISSED = ("no quorum", "no leader", "no edge", "members serve", " answer")


def unreachable(cluster: Cluster) -> dict[str, OperatorError]:
    """Return the nodes to which SSH is known not to lead, each with the reason."""
    return {node.name: error for node in cluster.nodes if (error := tunnel.trouble(str(node.address)))}


def correct(view: View, found: Sequence[Health], lost: Mapping[str, OperatorError]) -> list[Health]:
    """Return one finding per lost node. Failures that only follow from its silence become unknown, or go."""
    nodes = [_of_node(view, name, error) for name, error in lost.items()]
    if len(lost) == len(view.cluster.nodes):
        return nodes
    unheard = {entry for entry in found if entry.node in lost and _is_silence(entry)}
    roles = {entry.role for entry in unheard}
    no_leader = mesos.MASTER in roles and not any(e.role == mesos.MASTER and e.detail == "leader" for e in found)
    corrected = []
    for entry in found:
        if entry.node in lost and entry.role == BASE_ROLE and (entry in unheard or not entry.wrong):
            continue
        if entry in unheard:
            corrected.append(Health(entry.role, entry.node, "unasked", f"its node {NO_WAY}"))
        elif entry.state not in ("failed", "degraded"):
            corrected.append(entry)
        elif entry.role == mesos.AGENT and no_leader and "refuses" not in entry.detail:
            corrected.append(Health(entry.role, entry.node, "unasked", "no leading master can be asked"))
        elif not entry.node and entry.role in roles and any(words in entry.detail for words in _MISSED):
            known = f"; as seen from here: {entry.detail}" if entry.state == "degraded" else ""
            corrected.append(Health(entry.role, "", "unknown", f"not all of its nodes can be asked{known}"))
        elif (NO_WAY in entry.detail or "was not asked" in entry.detail) and not (
            entry.node and entry.role in _REPORTED
        ):
            corrected.append(replace(entry, state="unknown", next_step="" if lost else view.command("verify")))
        else:
            corrected.append(entry)
    return list(dict.fromkeys([*nodes, *corrected]))  # a role with several services has a row for each


def _is_silence(entry: Health) -> bool:
    """Return whether a failure is only a missing answer. Through a neighbour, a service may have given one."""
    if entry.role in _REPORTED:
        return entry.detail.startswith(NO_WAY)
    return entry.state in ("failed", "degraded") and (NO_WAY in entry.detail or "in time" in entry.detail)


def _of_node(view: View, node: str, error: OperatorError) -> Health:
    facts = "; ".join(filter(None, (error.where.removeprefix(f"node {node}, "), *error.lines[:1])))
    step = error.next_step
    if isinstance(error.__cause__, OSError):
        step = f"check this computer's network, firewalls on the way, and that {node} runs; {view.command('status')}"
    return Health(BASE_ROLE, node, "unknown", f"{error.what} ({facts}). Its services may well be working", step)
