"""Run machines as containers that boot systemd, on this machine's Docker engine."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

from bootstrap.base import many, pace, paths, tar
from bootstrap.base.errors import MachinesError, OperatorError
from bootstrap.base.process import Progress, run
from bootstrap.drivers import docker_boot, docker_machine, docker_network, docker_refit
from bootstrap.drivers.docker_cli import ENV_LABEL, NODE_LABEL, attempt, docker, inspect, labelled, remove_container
from bootstrap.drivers.docker_machine import Action, Existing, container_name, create_arguments, decide
from bootstrap.drivers.model import Created
from bootstrap.ssh import config as ssh_config
from bootstrap.ssh import keys as ssh_keys
from bootstrap.ssh.host_keys import KnownHosts
from bootstrap.topology.config import env_option
from bootstrap.topology.model import CA_FILE, Cluster, Machine, Node

CGROUP_V2_MARK = Path("/sys/fs/cgroup/cgroup.controllers")
_AT_ONCE = 8  # machines that boot at the same time; more would compete for disks and cores
_SHUTDOWN_SECONDS = 120  # then the engine kills the machine
_AUTHORIZED_KEYS = "/root/.ssh/authorized_keys"

Item = TypeVar("Item")
Result = TypeVar("Result")


class DockerDriver:
    """Driver `docker`. All its objects have the label of the environment."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.env = cluster.env

    def create(self, progress: Progress) -> Created:
        """Create or reuse engine, image, network and machines."""
        from bootstrap import preflight
        from bootstrap.base import engine
        from bootstrap.drivers import image

        known = self._created_if_well()
        if known:
            return known
        engine.ensure(progress, image.programs())
        key = ssh_keys.public_line(self.env)
        docker_refit.recover([container_name(self.env, node.name) for node in self.cluster.nodes])
        existing = self._existing()
        self._refuse_others(existing.values(), key)
        preflight.require(self.cluster)
        docker_network.ensure(self.cluster, progress)
        actions = {node.name: self._action(node, existing.get(node.name)) for node in self.cluster.nodes}
        changed = [node for node in self.cluster.nodes if actions[node.name] is Action.REFUSE]
        for_each(changed, lambda node: self._refuse_unfit(node, existing[node.name]))
        # Existing machines are updated by the states. Only new ones need the image, which takes minutes.
        reference = image.ensure(self.cluster, progress) if {Action.MAKE, Action.REMAKE} & {*actions.values()} else ""
        changes = dict.fromkeys(actions, 0)
        for node in changed:  # one at a time, so that the others keep serving
            progress(node.name, "restarting with other container arguments; its data stays")
            arguments = create_arguments(self.cluster, node, cgroup_v2=CGROUP_V2_MARK.exists())
            docker_refit.refit(container_name(self.env, node.name), arguments)
            changes[node.name] += self._bring_up(node, self._existing()[node.name], reference, key, progress)
            existing = self._existing()

        def one(node: Node) -> Machine:
            changes[node.name] += self._bring_up(node, existing.get(node.name), reference, key, progress)
            return self._machine(node)

        return Created(for_each(self.cluster.nodes, one), changes)

    def machines(self) -> tuple[Machine, ...]:
        """Return the running machines: those that answer `docker exec`."""
        existing = self._existing()
        running = [node for node in self.cluster.nodes if _runs(existing.get(node.name))]
        return for_each(running, self._machine)

    def destroy(self, node: str | None = None) -> tuple[str, ...]:
        """Remove our containers with their volumes, then our network. With `node`, remove only that container."""
        return destroy(self.env, node)

    def admit(self, ca: bytes) -> None:
        """Let our SSH key into the machines that trust this CA. The former key was lost with its state folder."""
        key = ssh_keys.public_line(self.env)
        for machine in self.machines():
            name = container_name(self.env, machine.node)
            if attempt("exec", name, "cat", CA_FILE).out.strip() == ca.decode().strip():
                self._authorize(name, key)

    def _existing(self) -> dict[str, Existing]:
        """Return all containers with the names of our nodes, ours or not."""
        nodes = {container_name(self.env, node.name): node for node in self.cluster.nodes}
        found = [(nodes[each.name], each) for each in map(Existing.of, inspect("container", list(nodes)))]
        v2 = CGROUP_V2_MARK.exists()
        return {node.name: docker_machine.recognized(each, self.cluster, node, cgroup_v2=v2) for node, each in found}

    def _action(self, node: Node, existing: Existing | None) -> Action:
        """Return what to do with a machine, as far as that is known without the image."""
        wanted = docker_machine.chosen(self.cluster, node, cgroup_v2=CGROUP_V2_MARK.exists())
        return decide(existing, self.env, wanted, "")

    def _refuse_unfit(self, node: Node, existing: Existing) -> None:
        if existing.env != self.env or docker_machine.obstacle(existing, node, cgroup_v2=CGROUP_V2_MARK.exists()):
            raise refusal(self.cluster, node, existing)

    def _created_if_well(self) -> Created | None:
        """Return all machines if none needs a change, else None. They have shown their recorded host keys."""
        if not self._all_well():
            return None
        recorded = KnownHosts([paths.state_dir(self.env) / "ssh" / "known_hosts"])
        addresses = {node.name: str(node.address) for node in self.cluster.nodes}
        machines = tuple(
            Machine(name, address, docker_boot.SSH_PORT, "root", recorded.keys((address,), docker_boot.SSH_PORT))
            for name, address in addresses.items()
        )
        return Created(machines, dict.fromkeys(addresses, 0))

    def _all_well(self) -> bool:
        """Return whether every machine runs with its wanted arguments and accepts SSH with the recorded host key.

        This needs one query to the engine and one SSH connection per machine. The checks use these connections again.
        """
        config = ssh_config.path_of(self.env)
        try:
            existing = self._existing()
        except MachinesError:  # no engine: the following steps report or install it
            return False
        if not config.exists() or not all(
            self._as_wanted(node, existing.get(node.name)) for node in self.cluster.nodes
        ):
            return False
        return all(for_each(self.cluster.nodes, lambda node: _lets_in(config, node.name)))

    def _as_wanted(self, node: Node, existing: Existing | None) -> bool:
        return (
            existing is not None
            and existing.network == self.cluster.network
            and self._action(node, existing) is Action.KEEP
        )

    def _refuse_others(self, existing: Iterable[Existing], key: str) -> None:
        """Reject machines that trust another key of this environment. They were created with another state folder.

        That folder has the passwords and certificates of their services. New ones would break what runs.
        """
        ours = [machine for machine in existing if machine.env == self.env and machine.booted]
        strange = [m.name for m in ours if is_of_other_state(self._authorized_keys(m.name), key, self.env)]
        if strange:
            raise MachinesError(
                f"the state folder of environment '{self.env}' is not the one its machines were made with",
                where=str(paths.state_path(self.env)),
                lines=[f"made with the keys of another one: {', '.join(strange)}"],
                cause="the folder was lost or moved, or UTOPIA_STATE_DIR names another place than before",
                next_step="put the old folder back, or name its place in UTOPIA_STATE_DIR; if it is lost: "
                f"`bootstrap destroy --env {env_option(self.cluster)}` (this deletes all data), then start again",
            )

    def _bring_up(self, node: Node, existing: Existing | None, reference: str, key: str, progress: Progress) -> int:
        """Return the number of changes until the machine runs and accepts SSH."""
        arguments = create_arguments(self.cluster, node, cgroup_v2=CGROUP_V2_MARK.exists())
        wanted = arguments[-1].rpartition("=")[2]
        action = decide(existing, self.env, wanted, reference)
        name = container_name(self.env, node.name)
        if action is Action.REFUSE:
            raise refusal(self.cluster, node, existing)
        if action is Action.REMAKE:
            remove_container(name)
        if action in {Action.MAKE, Action.REMAKE} and not _made(arguments, reference, node):
            return self._bring_up(node, self._existing().get(node.name), reference, key, progress)
        if existing is not None and existing.state == "paused":
            docker("unpause", name, where=node.name)
        if action is not Action.KEEP:
            progress(node.name, action.value)
        authorized = self._authorize(name, key)
        ran = action in {Action.KEEP, Action.START}  # for a new machine, the key counts as a part of its creation
        changes = int(action is not Action.KEEP) + int(ran and authorized)
        if action is not Action.KEEP:
            docker("start", name, where=node.name)
        started = time.monotonic()
        docker_boot.wait(name, node, started + docker_boot.SECONDS, progress)
        if action is not Action.KEEP:
            progress(node.name, f"answers on SSH after {time.monotonic() - started:.1f} s")
        return changes

    def _authorize(self, name: str, key: str) -> bool:
        """Write the environment's public key to authorized_keys. Return whether it was missing."""
        if f"{key}\n" in self._authorized_keys(name):
            return False
        docker("cp", "-", f"{name}:/root", stdin=_key_archive(key), where=name)
        return True

    def _authorized_keys(self, name: str) -> str:
        """Return the file as a tar stream, or "" if it does not exist."""
        present = attempt("cp", f"{name}:{_AUTHORIZED_KEYS}", "-")
        return present.out if present.ok else ""

    def _machine(self, node: Node) -> Machine:
        """Return the machine. Its host keys come through the engine, so the first SSH connection is verified."""
        name = container_name(self.env, node.name)
        keys = docker("exec", name, "sh", "-c", "cat /etc/ssh/ssh_host_*_key.pub", where=node.name)
        fields = tuple(" ".join(line.split()[:2]) for line in keys.splitlines())
        return Machine(node.name, str(node.address), docker_boot.SSH_PORT, "root", fields)


def for_each(items: Sequence[Item], work: Callable[[Item], Result]) -> tuple[Result, ...]:
    """Run `work` on all items, some at a time. Report all failures together."""
    outcomes = many.each(range(len(items)), lambda index: work(items[index]), OperatorError, at_once=_AT_ONCE)
    failures = [each for each in outcomes.values() if isinstance(each, OperatorError)]
    if len(failures) == 1:
        raise failures[0]
    if failures:
        raise MachinesError(
            f"{len(failures)} machines failed",
            where=", ".join(sorted({failure.where for failure in failures})),
            lines=[f"{failure.where}: {line}" for failure in failures for line in (failure.what, *failure.lines)],
            cause=failures[0].cause,
            next_step=failures[0].next_step,
        )
    return tuple(each for each in outcomes.values() if not isinstance(each, OperatorError))


def _made(arguments: list[str], reference: str, node: Node) -> bool:
    """Create a container. Return False if the name is in use, because a killed run created it a moment ago."""
    done = attempt("create", *arguments, reference)
    if not done.ok and "is already in use by container" not in done.err:
        raise MachinesError(
            "the machine could not be created",
            where=node.name,
            lines=done.tail(),
            next_step="read the lines above; `docker info` shows whether the engine works",
        )
    return done.ok


def destroy(env: str, node: str | None = None) -> tuple[str, ...]:
    """Remove everything with the label of `env`. This needs no readable topology.

    Start a stopped engine, because it may have machines. Without an engine, there is nothing to remove.
    """
    from bootstrap.base import engine

    if engine.missing_packages({"docker": engine.engine_programs()["docker"]}):
        return ()
    engine.ensure(lambda _node, _text: None)
    labels = {ENV_LABEL: env} | ({NODE_LABEL: node} if node else {})
    found = inspect("container", labelled("container", labels))

    def remove(facts: Mapping[str, Any]) -> str:
        remove_container(facts["Id"])
        return str(facts["Name"]).removeprefix("/")

    removed = sorted(for_each(found, remove))
    docker_refit.remove_copies(env)
    if node is None:
        removed += docker_network.remove(env)
    return tuple(removed)


def restart(env: str, node: Node, progress: Progress = lambda _node, _text: None) -> None:
    """Shut a machine down and boot it. The engine completes this also if we are interrupted."""
    name = container_name(env, node.name)
    seconds = _SHUTDOWN_SECONDS * pace.slowness(node.name)
    docker("restart", "-t", str(seconds), name, timeout=seconds + 60, where=node.name)
    docker_boot.wait(name, node, time.monotonic() + docker_boot.SECONDS, progress)


def is_of_other_state(authorized: str, key: str, env: str) -> bool:
    """Return whether a machine trusts another key of the environment than ours. `authorized`: a tar stream."""
    # The tar stream has NULs and a header around the text.
    lines = [line.strip("\0 ").rpartition("\0")[2] for line in authorized.splitlines()]
    return key not in lines and any(line.endswith(f" utopia-{env}") for line in lines)


def _lets_in(config: Path, node: str) -> bool:
    """Return whether SSH works with the recorded host key and systemd has booted."""
    done = run(["ssh", "-F", str(config), "-o", "BatchMode=yes", node, "systemctl is-system-running"], timeout=20)
    return done.out.strip() in {"running", "degraded"}


def _runs(existing: Existing | None) -> bool:
    return existing is not None and existing.state == "running"


def refusal(cluster: Cluster, node: Node, existing: Existing | None) -> MachinesError:
    if existing is None or existing.env != cluster.env:
        return MachinesError(
            f"a container named {container_name(cluster.env, node.name)} exists and is not ours",
            where=node.name,
            cause="it lacks the label of this environment, so it is never touched",
            next_step="rename or remove it, or choose another name for the environment",
        )
    return MachinesError(
        "the machine exists with other container arguments than the topology asks for",
        where=node.name,
        cause=docker_machine.obstacle(existing, node, cgroup_v2=CGROUP_V2_MARK.exists())
        or "roles or driver settings were changed after its creation, and Vagrant cannot change its container",
        next_step="undo the change; or "
        f"`bootstrap destroy --env {env_option(cluster)} --node {node.name}` (its data goes), then again",
    )


def _key_archive(key: str) -> bytes:
    """Return a tar stream with .ssh/authorized_keys for root."""
    return tar.pack({".ssh/": (b"", 0o700), ".ssh/authorized_keys": (f"{key}\n".encode(), 0o600)})


def await_booted(cluster: Cluster) -> None:
    """Wait until all machines of the environment have booted and answer on SSH."""
    deadline = time.monotonic() + docker_boot.SECONDS
    for_each(cluster.nodes, lambda node: docker_boot.wait(container_name(cluster.env, node.name), node, deadline))
