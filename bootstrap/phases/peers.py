"""Spare nodes their states if only agents have come or gone. One job gives them the new lists instead.

After a complete run, the admin node has a mark for each node: a hash of its pillar data and the states. Phase `salt`
takes the marks away. So after a failure or an interruption, the next run spares no node.
"""

from __future__ import annotations

import base64
import json
import zlib
from collections.abc import Callable, Collection, Mapping, Sequence

from bootstrap.base.events import amount
from bootstrap.phases import Context, state_copy
from bootstrap.phases.upgrade import CHANGING
from bootstrap.salt.files import CONVERGED, PEERS, PILLAR, STATES, Files, files_hash
from bootstrap.topology import peers
from bootstrap.topology.plan import Phase

_TAKE = f"if [ -e {CONVERGED} ]; then cat {CONVERGED} && rm {CONVERGED}; fi"
_KEEP = f"umask 077; cat >{CONVERGED}"
_FINGERPRINT, _UPDATE = "bootstrap.fingerprint", "peers.update"
_SECONDS = 120.0
_NODES_PER_JOB = 200  # each agent connects to the scheduler again


def are_complete(context: Context, phases: Sequence[Phase]) -> bool:
    """Return whether the phases apply all states of the plan."""
    return {each.name for each in context.plan.phases if each.kind in CHANGING} <= {each.name for each in phases}


def take_marks(context: Context, served: Files) -> tuple[dict[str, str], list[str]]:
    """Return the marks for these files, and the nodes that have applied them. Call this before they are served."""
    before = set(state_copy.on_admin(context, _TAKE).split())
    if not context.options.may_spare:
        return {}, []
    paths = [path for path in served if path.startswith((f"{STATES}/", f"{PILLAR}/cluster.sls")) and path != PEERS]
    shared = files_hash({path: served[path] for path in paths})
    marks = {node: files_hash({shared: served[f"{PILLAR}/nodes/{node}.sls"]}) for node in context.plan.node_pillar}
    kept = {node: mark for node, mark in marks.items() if mark in before or node not in context.options.left_out}
    return kept, [node for node, mark in marks.items() if mark in before and not context.options.checks_all]


def keep_marks(context: Context) -> None:
    """Record the marks after a run without errors. A dead node gets none, so it runs its states when it is back."""
    if marks := [mark for node, mark in context.work.marks.items() if node not in context.dead]:
        state_copy.on_admin(context, _KEEP, "\n".join(marks))


def update(
    context: Context,
    progress: Callable[[str, str], None],
    converged: Collection[str],
    fingerprints: Mapping[str, object] | None = None,
    unchecked: Collection[str] = (),
) -> dict[str, int]:
    """Send the lists. Return the changes of the nodes that have put them in force; all others run their states.

    `fingerprints`: what each minion must report in the same job. The master's cost grows with the number of returns.
    `unchecked`: nodes that have not answered in this run. Their minions may hang, so silence ends their job early.
    """
    nodes = () if context.options.left_out else context.present(converged)
    cluster, changes = context.cluster, dict[str, int]()
    order = {**peers.of(context.plan), "domain": cluster.domain, "data_port": cluster.port("mesos-agent", "data")}
    packed = base64.b64encode(zlib.compress(json.dumps(order).encode())).decode()  # each return repeats the argument
    for start in range(0, len(nodes), _NODES_PER_JOB):
        some = nodes[start : start + _NODES_PER_JOB]
        progress("", f"sending the new list of nodes to {amount(len(some), 'node')}")
        functions, patient = f"{_FINGERPRINT},{_UPDATE}", set(some).isdisjoint(unchecked)
        answers = context.salt.ask(some, functions, [], [{"packed": packed}], timeout=_SECONDS, patient=patient)
        reasons = {**answers.failed, **dict.fromkeys(answers.silent, "it does not answer")}
        for node, results in answers.values.items():
            if fingerprints is None or results[_FINGERPRINT] == fingerprints[node]:
                changes[node] = len(results[_UPDATE])
            else:
                reasons[node] = "its Salt minion is not up to date"
        for node, why in reasons.items():
            progress(node, "runs its states instead: " + why.rpartition("\n")[2])
    return changes
