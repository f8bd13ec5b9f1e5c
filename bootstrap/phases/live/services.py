"""Stop the services of a node gently, and wait until they are ready again."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from bootstrap.base.errors import NotReadyError, SaltError
from bootstrap.phases import Context, causes
from bootstrap.phases.live import waiting
from bootstrap.topology import role_table
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.sites import INGRESS

READY_SECONDS = 600.0
_ASK_SECONDS = 10.0
# HAProxy closes its ports, and finishes the requests that it has.
_FINISH_REQUESTS = """\
process=$(systemctl show --property MainPID --value haproxy)
if [ "$process" != 0 ] && kill -USR1 "$process"; then
    timeout 30 tail --pid="$process" --sleep-interval=0.1 -f /dev/null || true
fi
"""
# Otherwise, the others would still count it for their majority.
_LEAVE_STORE = """\
if systemctl --quiet is-active utopia-failover; then
    /opt/utopia/services/current/bin/utopia-failover --config /etc/utopia-failover/config.json --leave
fi
"""


def leaving(cluster: Cluster, node: Node, *, for_good: bool = False) -> str:
    """Return a script that stops the services that others depend on. Those that are missing do not matter."""
    own = [role for role in cluster.own_roles if role.name in node.roles]  # first: they may be clients of ours
    script = "".join(_stop(unit) for role in own for unit in reversed(list(role.restart)))
    for role in role_table.stopping(node.roles):
        if for_good and role == "failover-store":
            script += _LEAVE_STORE
        script += _stop(cluster.roles[role].unit)
        if role == INGRESS:  # after the router: its reloads would open the ports again
            script += _FINISH_REQUESTS + _stop("haproxy")
    return script


def await_ready(context: Context, phase: str, nodes: Sequence[Node]) -> None:
    """Return when the probes of all roles of `nodes` pass. Raise NotReadyError."""
    probes = {
        (node.name, probe): "was not asked"
        for node in nodes
        for role in node.roles
        if (probe := context.cluster.roles[role].probe)
    }

    def missing() -> list[str]:
        for probe in dict.fromkeys(probe for _, probe in probes):
            names = [name for name, other in probes if other == probe]
            try:
                answers = context.salt.ask(names, "readiness.probe", probe, timeout=_ASK_SECONDS)
            except SaltError as error:  # the admin node may be the one that starts
                return [error.what, *error.lines]
            for name in names:
                found = answers.values.get(name) or {}
                if found.get("ready"):
                    del probes[name, probe]
                else:
                    probes[name, probe] = found.get("detail") or answers.failed.get(name) or "its minion is silent"
            if answers.silent:
                return [f"{name}: its minion is silent" for name in answers.silent]
        return [f"{name}: {probe}: {why.splitlines()[-1]}" for (name, probe), why in probes.items()]

    try:
        waiting.until_nothing(
            missing,
            partial(context.progress, phase),
            seconds=READY_SECONDS,
            what=f"the services of {', '.join(node.name for node in nodes)} were not ready",
            next_step=f"bootstrap ssh {nodes[0].name} -- journalctl -b -p warning; then run the same command again",
        )
    except NotReadyError as error:
        causes.add_broken_units(context, [name for name, _ in probes], error)
        raise


def _stop(unit: str) -> str:
    return f"if systemctl cat {unit} >/dev/null 2>&1; then systemctl stop {unit}; fi\n"
