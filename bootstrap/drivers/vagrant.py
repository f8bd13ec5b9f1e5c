"""Create machines with Vagrant: the same containers as driver docker, or virtual machines."""

from __future__ import annotations

import os
import shlex
from typing import Any

from bootstrap.base import engine, paths
from bootstrap.base.errors import UsageError
from bootstrap.base.process import Progress
from bootstrap.drivers import docker, docker_network, docker_refit, libvirt, relay, vagrant_box, vagrant_inputs
from bootstrap.drivers.docker_cli import docker as docker_command
from bootstrap.drivers.docker_cli import inspect, remove_container
from bootstrap.drivers.docker_machine import Action, container_name
from bootstrap.drivers.model import Created
from bootstrap.drivers.qemu_machine import why_emulated
from bootstrap.drivers.vagrant_cli import Tool, dotfile, dotfile_of_shell, ensure, programs
from bootstrap.ssh import keys as ssh_keys
from bootstrap.ssh import known_hosts
from bootstrap.ssh.host_keys import KnownHosts
from bootstrap.topology.config import env_option
from bootstrap.topology.engines import slowness, uses_boxes, vagrant_provider
from bootstrap.topology.model import Cluster, Machine

_HOST_KEYS = "cat /etc/ssh/ssh_host_*_key.pub"


def get(cluster: Cluster) -> VagrantContainers | VagrantVirtualMachines:
    """Return the driver for the chosen provider."""
    return VagrantContainers(cluster) if vagrant_provider(cluster) == "docker" else VagrantVirtualMachines(cluster)


def inputs(cluster: Cluster, *, image: str = "") -> dict[str, Any]:
    """Return the data for the Vagrantfile. Create the environment's SSH key."""
    document = vagrant_inputs.make(
        cluster,
        os.environ,
        key=ssh_keys.ensure(cluster.env),
        public_key=ssh_keys.public_line(cluster.env),
        image=image,
        cgroup_v2=docker.CGROUP_V2_MARK.exists(),
    )
    return {**document, "emulated": document["provider"] == "libvirt" and bool(why_emulated())}


def refuse_other_dotfile(cluster: Cluster) -> None:
    """Reject a `vagrant up` whose virtual machines `bootstrap` would not find. It would create them a second time."""
    ours = dotfile(cluster.env, env_option(cluster))
    if uses_boxes(cluster) and ours.resolve() != dotfile_of_shell().resolve():
        raise UsageError(
            f"Vagrant would remember the machines of environment '{cluster.env}' where `bootstrap` does not look",
            where=str(dotfile_of_shell()),
            next_step=f"export VAGRANT_DOTFILE_PATH={shlex.quote(str(ours))}",
        )


def _tool(cluster: Cluster, document: dict[str, Any]) -> Tool:
    return Tool(cluster.env, env_option(cluster), document)


class VagrantContainers(docker.DockerDriver):
    """Provider docker: Vagrant creates and starts the same containers as driver docker, and notices their removal."""

    def create(self, progress: Progress) -> Created:
        """Call Vagrant only if a machine is missing or stopped."""
        known = self._created_if_well()
        if known:
            return known
        with engine.needed_later(programs("docker")):
            document = self.prepare(progress)
        changes = {node.name: int(action is not Action.KEEP) for node, action in self._actions()}
        if any(changes.values()):
            ensure(progress, "docker")
            _tool(self.cluster, document).up(progress)
        docker.await_booted(self.cluster)
        return Created(docker.for_each(self.cluster.nodes, self._machine), changes)

    def prepare(self, progress: Progress) -> dict[str, Any]:
        """Prepare engine, image, network and names. Return the data for the Vagrantfile."""
        from bootstrap import preflight
        from bootstrap.drivers import image

        engine.ensure(progress, image.programs())
        names = {node.name: container_name(self.env, node.name) for node in self.cluster.nodes}
        docker_refit.recover(list(names.values()))
        self._refuse_others(self._existing().values(), ssh_keys.public_line(self.env))
        preflight.require(self.cluster)
        docker_network.ensure(self.cluster, progress)
        existing = self._existing()
        actions = self._actions()
        changed = [node for node, action in actions if action is Action.REFUSE]
        docker.for_each(changed, lambda node: self._refuse_unfit(node, existing[node.name]))
        document = inputs(self.cluster, image=image.ensure(self.cluster, progress))
        machines = {machine["container"]: machine for machine in document["machines"]}
        for node, action in actions:
            if action is Action.REFUSE:
                progress(node.name, "restarting with other container arguments; its data stays")
                docker_refit.refit(names[node.name], machines[names[node.name]]["arguments"])
            elif action in {Action.REMAKE, Action.BOOT}:  # a killed `vagrant up` left it, and Vagrant does not know it
                remove_container(names[node.name])
            elif action is Action.START and existing[node.name].state == "paused":
                docker_command("unpause", names[node.name], where=node.name)
        for facts in inspect("container", list(machines)):  # a refitted machine has an id that Vagrant does not know
            machines[facts["Name"].removeprefix("/")]["id"] = facts["Id"]
        return document

    def _actions(self) -> list[tuple[Any, Action]]:
        existing = self._existing()
        return [(node, self._action(node, existing.get(node.name))) for node in self.cluster.nodes]


class VagrantVirtualMachines:
    """Providers libvirt and VirtualBox: our box or the operator's, with the environment's key for root."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.provider = vagrant_provider(cluster)

    def create(self, progress: Progress) -> Created:
        """Create or start machines. Running ones stay as they are."""
        document, before = self._prepare(progress)
        tool = _tool(self.cluster, document)
        missing = {node.name for node in self.cluster.nodes if before.get(node.name) != "running"}
        if missing:
            tool.up(progress)
        machines = tuple(self._machine(tool, node.name, str(node.address)) for node in self.cluster.nodes)
        return Created(machines, {node.name: int(node.name in missing) for node in self.cluster.nodes})

    def prepare(self, progress: Progress) -> dict[str, Any]:
        """Prepare Vagrant, libvirt, the box and published ports. Return the data for the Vagrantfile."""
        return self._prepare(progress)[0]

    def _prepare(self, progress: Progress) -> tuple[dict[str, Any], dict[str, str]]:
        """Also return the states of the machines."""
        from bootstrap.drivers import disk

        document = inputs(self.cluster)
        needed = programs(self.provider) | (libvirt.PROGRAMS if self.provider == "libvirt" else {})
        if document["box"] == vagrant_inputs.NO_BOX:
            needed |= engine.engine_programs() | disk.programs()
        with engine.needed_later(needed):
            return self._complete(document, progress)

    def _complete(self, document: dict[str, Any], progress: Progress) -> tuple[dict[str, Any], dict[str, str]]:
        ensure(progress, self.provider)
        states = self._states(_tool(self.cluster, document), progress)
        if new := [node for node in self.cluster.nodes if states.get(node.name, "not_created") == "not_created"]:
            # Forget their keys now. After `vagrant up` has created a machine, nothing shows that it is new.
            known_hosts.forget(self.cluster.env, {str(node.address) for node in new})
            if document["box"] == vagrant_inputs.NO_BOX:  # only new machines need it, and it takes minutes
                document["box"] = vagrant_box.ensure(self.cluster, self.provider, progress)
        self._stop_relays(keep={node.name for node in self.cluster.nodes})
        for node in self.cluster.nodes:
            ports = vagrant_inputs.published(self.cluster, node)
            relay.ensure(relay.folder(self.cluster.env) / node.name, str(node.address), ports)
        return document, states

    def machines(self) -> tuple[Machine, ...]:
        """Return the machines that run according to Vagrant."""
        tool = _tool(self.cluster, inputs(self.cluster))
        states = self._states(tool)
        running = [node for node in self.cluster.nodes if states.get(node.name) == "running"]
        return tuple(self._machine(tool, node.name, str(node.address)) for node in running)

    def destroy(self, node: str | None = None) -> tuple[str, ...]:
        """Remove the machines that Vagrant created for this environment."""
        tool = _tool(self.cluster, inputs(self.cluster))
        states = self._states(tool)
        names = [name for name, state in states.items() if state != "not_created" and node in (None, name)]
        if names:
            tool.destroy(node)
        self._stop_relays(keep={each.name for each in self.cluster.nodes if node not in (None, each.name)})
        return tuple(sorted(names))

    def _states(self, tool: Tool, progress: Progress = lambda _node, _text: None) -> dict[str, str]:
        if self.provider == "libvirt":
            libvirt.ensure(progress)
        return tool.states()

    def _stop_relays(self, keep: set[str]) -> None:
        for file in relay.folder(self.cluster.env).glob("*"):
            if file.name not in keep:
                relay.stop(file)

    def _machine(self, tool: Tool, name: str, address: str) -> Machine:
        """Return a machine. Host keys of a new one come through Vagrant's connection, later they are recorded."""
        keys = KnownHosts([paths.state_dir(self.cluster.env) / "ssh" / "known_hosts"]).keys((address,), 22)
        if not keys:
            lines = [line.split() for line in tool.ssh(name, _HOST_KEYS).splitlines()]
            keys = tuple(" ".join(fields[:2]) for fields in lines if len(fields) > 1)
        return Machine(name, address, 22, "root", keys, slowness=slowness(self.cluster))
