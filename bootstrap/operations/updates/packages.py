"""Run the steps of `on_node.py` on nodes over SSH, and judge what they find."""

from __future__ import annotations

import json
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from bootstrap.base.errors import DiskFullError, StateFailedError, all_or_raise
from bootstrap.operations.updates import on_node
from bootstrap.phases import Context
from bootstrap.topology.model import Cluster, Node

SECONDS = 3600  # for one step on one node
# Services outside the role table that nothing notices if they are gone for a moment.
PLAIN = frozenset(
    {
        *("ssh", "chrony", "cron", "nginx", "salt-master", "salt-api", "salt-minion", "salt-awake"),
        *("systemd-journald", "systemd-timesyncd", "systemd-udevd", "unattended-upgrades"),
        "utopia-wireguard",  # its tunnel stays
        *("access-log", "access-log-sender", "log-canary"),  # lines wait in the socket, or on disk
        *("node-proof", "utopia-pending"),
        "edge-address-watch",  # another edge takes the address
    }
)
# Their restart leaves the processes of tasks with the old files.
_WITH_TASKS = frozenset({"docker", "mesos-agent"})
_WHAT = {
    "refresh": "cannot read its package sources",
    "preview": "cannot read its package sources",
    "look": "cannot list its updates",
    "prepare": "cannot download its updates",
    "install": "could not install its updates",
    "finish": "cannot record the end of its update",
}


@dataclass(frozen=True, slots=True)
class Found:
    """The state of a node. `packages`: name -> old and new version. `stale`: services that use replaced files."""

    packages: Mapping[str, Sequence[str]]
    kept: Sequence[str] = ()
    reboot: Sequence[str] = ()
    stale: Sequence[str] = ()
    unfinished: bool = False

    @property
    def due(self) -> bool:
        """Return whether the node has work."""
        return bool(self.packages or self.reboot or self.stale or self.unfinished)


def clustered(cluster: Cluster, node: Node) -> list[str]:
    """Return the node's services that have a restart state and no tasks, in the order of the role table."""
    roles = (role.beside_roles(node.roles) for role in cluster.roles.values() if role.name in node.roles)
    return [service for role in roles for service in role.restart if service not in _WITH_TASKS]


def reboot_reasons(cluster: Cluster, node: Node, found: Found) -> list[str]:
    """Return why the node needs a reboot. One reason is a service that we cannot restart safely."""
    known = {*PLAIN, *clustered(cluster, node)}
    return [*found.reboot, *(f"{name} uses replaced files" for name in found.stale if name not in known)]


def step(context: Context, node: str, action: str, phase: str = "") -> Found:
    """Run one step, and return the state after it. Raise UnreachableError, DiskFullError or StateFailedError."""
    pinned = (context.plan.pillar["settings"]["mesos"]["package"], "fluent-package")  # `cluster` installs them
    command = shlex.join(["python3", "-I", "-", action, *pinned])
    program = Path(on_node.__file__).read_text(encoding="utf-8")
    lines: list[str] = []

    def hear(line: str) -> None:
        lines.append(line)
        if phase and line.startswith("waiting"):
            context.progress(phase, line, node=node)

    done = context.hosts.run(node, command, sudo=True, stdin=program, timeout=SECONDS, on_line=hear)
    if not done.ok:
        is_full = "No space left" in done.err or "enough free space" in done.err
        raise (DiskFullError if is_full else StateFailedError)(
            f"{node} {_WHAT[action]}",
            where=f"{node}:{on_node.LOG}" if action == "install" else f"node {node}",
            lines=done.tail(25),
            cause=done.cause,
            next_step=f"correct what the lines report (bootstrap ssh {node}), then run the same command again",
        )
    return Found(**json.loads(lines[-1]))


def on_all(context: Context, nodes: Sequence[str], action: str, phase: str = "") -> dict[str, Found]:
    """Run one step on several nodes at once. Raise the first error when all have ended."""
    return all_or_raise(context.hosts.each(nodes, lambda name: step(context, name, action, phase)))
