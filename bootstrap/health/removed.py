"""Recognize the findings that `bootstrap uninstall` has caused."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bootstrap.health.model import Health, View
from bootstrap.state import uninstalled
from bootstrap.state.uninstalled import Removal
from bootstrap.topology.model import ADMIN_ROLE, Cluster

# Their checks speak a protocol. An open port of another role may be the owner's by now.
_SIGNS_OF_LIFE = (ADMIN_ROLE, "zookeeper", "mesos-master")


def find(cluster: Cluster, found: Sequence[Health]) -> Removal | None:
    """Return the removal, unless the platform answers: another operator may have set it up again."""
    if (removal := uninstalled.read(cluster.env)) is None:
        return None
    bare = {node.name for node in cluster.nodes if str(node.address) in removal.addresses}
    answers = any(each.node in bare and each.role in _SIGNS_OF_LIFE and each.state == "ok" for each in found)
    is_whole = len(bare) == len(cluster.nodes)
    if answers or not any(each.wrong and each.node in bare for each in found):
        return None
    return replace(removal, complete=removal.complete and is_whole)


def explained(view: View, removal: Removal, found: Sequence[Health]) -> list[Health]:
    """Return the findings with the cause, and without advice for an outage. Other machines keep theirs."""
    others = {node.name for node in view.cluster.nodes if str(node.address) not in removal.addresses}
    return [
        replace(each, detail="the platform was uninstalled", next_step="")
        if each.wrong and each.node not in others
        else each
        for each in found
    ]


def text(removal: Removal) -> str:
    """Return the state in one line."""
    if not removal.complete:
        return f"partly uninstalled on {removal.at}; `bootstrap uninstall --plan` shows what is left"
    kept = f"it kept {'; '.join(removal.kept)}" if removal.kept else "it kept no data or backups on the hosts"
    return f"uninstalled on {removal.at}; {kept}"
