"""Reboot nodes: drain them, let their services leave, wait for a new boot and all probes, and resume."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial

from bootstrap.base.errors import HostKeyError, MachinesError, OperatorError, SaltError, UnreachableError, all_or_raise
from bootstrap.drivers import docker
from bootstrap.health import self_check
from bootstrap.phases import Context
from bootstrap.phases.live import index, safety, services, waiting
from bootstrap.phases.live.drain import drain
from bootstrap.phases.live.resume import resume
from bootstrap.topology import engines, parts
from bootstrap.topology.model import ADMIN_ROLE, Node
from bootstrap.topology.plan import Phase

BOOT_SECONDS = 900.0  # the firmware of a server can take many minutes
_STOP_SECONDS = 300.0
_PING_SECONDS = 8.0
_PROOF_SECONDS = 30.0
_ANNOUNCEMENT = "/run/utopia-lock.beat.reboot"  # services/exporter/sources/operation.py reads it
# A container keeps the boot id of its host, but its first process is new. Field 22 of stat is the start time.
_BOOT = "echo $(cat /proc/sys/kernel/random/boot_id) $(sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20)"
# A timer, so that the command can still report its status.
_REBOOT = "systemd-run --quiet --collect --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot\n"


def reboot(context: Context, phase: Phase, nodes: Sequence[str], accepted: Collection[str] = ()) -> dict[str, int]:
    """Reboot `nodes` at the same time, and return the changes. `accepted`: the values of --accept-downtime.

    Raise RefusedError before anything stops. After another error, the agents stay drained.
    """
    chosen = {node.name: node for node in context.cluster.nodes if node.name in nodes}
    old = boots(context, nodes)
    safety.refuse_loss(context, nodes, for_good=False, accepted=accepted)
    if any(drain(context, phase, nodes, accepted).values()):  # that may have taken long
        safety.refuse_loss(context, nodes, for_good=False, accepted=accepted)
    has_admin = any(ADMIN_ROLE in node.roles for node in chosen.values())
    minions = _answering(context, context.present(node.name for node in context.cluster.nodes)) if has_admin else []
    watching = (node.name for node in context.cluster.with_role("alerts") if has_admin and node.name not in chosen)
    with _announced(context, phase.name, context.present(watching)):
        all_or_raise(context.hosts.each(nodes, lambda name: _restart(context, phase, chosen[name])))
        _await_boots(context, phase.name, old)
    if has_admin:
        context.salt.reset()
    finish(context, phase, nodes, minions)
    return dict.fromkeys(nodes, 1)


def finish(context: Context, phase: Phase, nodes: Sequence[str], minions: Sequence[str] = ()) -> None:
    """Wait until nodes that have booted do their work, and resume them. `minions`: others that must answer again."""
    services.await_ready(context, phase.name, [node for node in context.cluster.nodes if node.name in nodes])
    waiting.until_nothing(
        lambda: [f"{name}: its minion is silent" for name in sorted({*minions} - {*_answering(context, minions)})],
        partial(context.progress, phase.name),
        seconds=services.READY_SECONDS,
        what="not all minions found the Salt master again",
        next_step="bootstrap cluster --only salt",
    )
    if index.among(context, nodes):
        index.await_copies(context, phase.name)
    _await_proofs(context, phase.name, nodes)
    resume(context, phase, nodes)


def boots(context: Context, nodes: Sequence[str]) -> dict[str, str]:
    """Return for each node a text that changes with every boot. Raise UnreachableError."""
    found = {}
    for name, result in all_or_raise(context.hosts.run_all(_BOOT, nodes, sudo=True, stdin="", timeout=20)).items():
        if len(result.out.split()) != 2:
            raise UnreachableError(f"{name} does not say when it has booted", lines=result.tail())
        found[name] = result.out.strip()
    return found


def await_ssh(context: Context, phase: str, nodes: Sequence[str]) -> None:
    """Wait for nodes that an interrupted command may have rebooted."""
    _await_boots(context, phase, dict.fromkeys(nodes, ""))


def is_container(context: Context, name: str) -> bool:
    """Return whether the node is a container that we created."""
    ours = parts.created(context.cluster)
    return engines.uses_engine(ours) and any(node.name == name for node in ours.nodes)


@contextmanager
def _announced(context: Context, phase: str, watching: Sequence[str]) -> Iterator[None]:
    """Let the nodes with alerts expect the admin node's silence. Otherwise they take it for a loss."""

    def run(command: str) -> None:
        for name, done in context.hosts.run_all(command, watching, sudo=True, stdin="", timeout=20).items():
            if isinstance(done, OperatorError) or not done.ok:
                context.progress(phase, f"`{command}` failed, so its alert NodeDown may be early or late", node=name)

    if watching:
        run(f"touch {_ANNOUNCEMENT}")
    try:
        yield
    finally:
        if watching:
            run(f"rm -f {_ANNOUNCEMENT}")


def _restart(context: Context, phase: Phase, node: Node) -> None:
    context.progress(phase.name, "rebooting", node=node.name)
    contained = is_container(context, node.name)  # a container that reboots itself only stops
    script = f"set -e\n{services.leaving(context.cluster, node)}{'' if contained else _REBOOT}"
    done = context.hosts.run(node.name, script, sudo=True, stdin="", timeout=_STOP_SECONDS)
    done.require(
        MachinesError,
        f"{node.name} did not start its reboot",
        next_step="run the same command again; or start its services again with bootstrap cluster",
    )
    context.hosts.connections.drop(node.name)
    if contained:
        docker.restart(context.cluster.env, node, context.progress_of(phase.name))


def _await_boots(context: Context, phase: str, old: Mapping[str, str]) -> None:
    def why_not(name: str) -> str:
        try:
            return "has not shut down yet" if boots(context, [name])[name] == old[name] else ""
        except HostKeyError:
            raise
        except UnreachableError:
            return "does not answer over SSH"
        finally:
            context.hosts.connections.drop(name)  # a connection to a machine that shuts down would hang

    waiting.until_nothing(
        lambda: [f"{name} {why}" for name in old if (why := why_not(name))],
        partial(context.progress, phase),
        seconds=BOOT_SECONDS,
        what=f"{', '.join(old)} did not boot",
        next_step="look at the machine's console; then run the same command again",
    )


def _await_proofs(context: Context, phase: str, names: Sequence[str]) -> None:
    nodes = [node for node in context.cluster.nodes if node.name in names]
    waiting.until_nothing(
        lambda: [f"{name}: {why}" for name, why in self_check.problems_now(context.cluster, nodes).items()],
        partial(context.progress, phase),
        seconds=_PROOF_SECONDS * engines.slowness(context.cluster),
        what=f"{', '.join(names)} booted, but did not pass the proof",
        next_step="find the tool that changes this at boot, such as cloud-init, and switch that off; "
        f"bootstrap cluster repairs the node; an agent stays drained until bootstrap node resume {names[0]}",
    )


def _answering(context: Context, nodes: Sequence[str]) -> list[str]:
    try:
        return list(context.salt.ask(nodes, "test.ping", timeout=_PING_SECONDS).values)
    except SaltError:
        return []  # a reboot may be the way to repair the master
