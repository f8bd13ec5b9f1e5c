"""Remove the traces of machines that have left: in Mesos, the scheduler, the index, and the state folder."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path

from bootstrap.base import paths
from bootstrap.base.errors import SaltError
from bootstrap.health.mesos import AGENT, MASTER
from bootstrap.operations.node.order import Operation
from bootstrap.phases import PhaseResult
from bootstrap.phases.live import index, masters
from bootstrap.phases.live.resume import resume
from bootstrap.phases.state_copy import admin_of
from bootstrap.preflight import record as preflight_record
from bootstrap.ssh import config as ssh_config
from bootstrap.ssh import known_hosts
from bootstrap.state import node_records
from bootstrap.topology.plan import Phase

_MINION_CACHE = "/var/cache/salt/master/minions"


def with_keys(env: str) -> set[str]:
    """Return the nodes that have a Salt key. Older releases have no other record of deleted nodes."""
    return {path.stem for path in (paths.state_path(env) / "salt" / "minions").glob("*.pub")}


def release(context: Operation, phase: Phase) -> PhaseResult:
    """Tell the services that the machines never return. The drain of an operator outlives a replacement."""
    before, nodes = context.before, phase.nodes
    others = {node.name for node in before.cluster.nodes if AGENT not in node.roles}
    agents = [name for name in nodes if name not in others]
    warnings = masters.forget(before, agents) if agents and before.cluster.with_role(MASTER) else []
    if agents:
        resume(before, phase, agents, also_operators=context.order.action == "remove")
    if voters := index.among(before, nodes):
        index.forget(before, voters)
    return PhaseResult(warnings=tuple(warnings))


def forget(context: Operation, phase: Phase) -> PhaseResult:
    """Delete keys, certificates, host keys and records. A ZooKeeper id stays recorded, so that it is not reused."""
    env, nodes = context.cluster.env, phase.nodes
    changes = dict.fromkeys(nodes, 0)
    # A new admin node gets its copy from this folder, and refuses one that lacks files. So it keeps its keys.
    if admin_of(context.cluster) not in nodes:
        _clear_master(context, nodes)
        for name in nodes:
            for path in filter(Path.exists, _files(env, name)):
                path.unlink()
                changes[name] += 1
    preflight_record.forget(env, nodes)
    context.before.close()
    context.hosts.close()
    context.machines = tuple(machine for machine in context.machines if machine.node not in nodes)
    known_hosts.record(env, context.machines)
    context.hosts.write_ssh_config()
    ssh_config.close_masters(env)
    if context.order.action == "replace":  # from now on, a machine with this name is the new one
        node_records.update(env, node_records.REPLACING, {name: {} for name in nodes})
    for kind in reversed(node_records.KINDS):
        if kind not in (node_records.REPLACING, node_records.PLACED) or context.order.action == "remove":
            node_records.update(env, kind, dict.fromkeys(nodes))
    return PhaseResult(changes=changes)


def _files(env: str, name: str) -> Iterator[Path]:
    folder = paths.state_path(env)
    if name != "ca":  # the name of the CA's own files
        yield from (folder / "ca" / f"{name}.{suffix}" for suffix in ("key", "crt"))
    yield from (folder / "ca" / f"{name}.common.{suffix}" for suffix in ("key", "crt"))
    if (second := f"{name}-roles") not in with_keys(env):  # that of a former admin node, unless a node has this name
        yield from (folder / "ca" / f"{second}.{suffix}" for suffix in ("key", "crt"))
    yield from (folder / "salt" / "minions" / f"{name}.{suffix}" for suffix in ("pem", "pub"))


def _clear_master(context: Operation, nodes: tuple[str, ...]) -> None:
    """Delete what the Salt master has cached of the minions. Phase salt deletes their keys and their pillar."""
    admin = admin_of(context.cluster)
    command = shlex.join(["rm", "-rf", "--", *(f"{_MINION_CACHE}/{name}" for name in nodes)])
    done = context.hosts.run(admin, command, sudo=True, stdin="")
    if not done.ok:
        raise SaltError(
            "the Salt master's cache cannot be cleared",
            where=f"{admin}:{_MINION_CACHE}",
            lines=done.tail(),
            next_step="correct what the lines report, then run the same command again",
        )
