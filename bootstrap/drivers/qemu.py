"""Run virtual machines with QEMU: with KVM where it exists, and emulated otherwise.

They are plugged into the same bridge as the machines of driver docker. The engine's packet filter would drop what
crosses any other bridge.
"""

from __future__ import annotations

import os
import shutil
import time
from collections.abc import Sequence
from pathlib import Path

from bootstrap import preflight
from bootstrap.base import engine, pace, paths
from bootstrap.base.errors import MachinesError
from bootstrap.base.process import Progress, run
from bootstrap.drivers import disk, docker, docker_network, image, machine_size, qemu_machine
from bootstrap.drivers.docker_cli import inspect
from bootstrap.drivers.docker_machine import network_name
from bootstrap.drivers.model import Created
from bootstrap.drivers.qemu_machine import VirtualMachine
from bootstrap.ssh import keys as ssh_keys
from bootstrap.ssh import slow_nodes
from bootstrap.topology.config import env_option
from bootstrap.topology.engines import slowness
from bootstrap.topology.model import Cluster, Machine, Node

PROGRAMS = {qemu_machine.PROGRAM: "qemu-system-x86", "qemu-img": "qemu-utils", "ip": "iproute2"}
BOOT_SECONDS = 900.0  # emulated, on a busy host
_POLL_SECONDS = 2.0
_INTERFACES = Path("/sys/class/net")


class QemuDriver:
    """Driver `qemu`. Each machine is a folder in the cache, a process and a tap interface."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def create(self, progress: Progress) -> Created:
        """Create missing machines, and start stopped ones."""
        self._refuse_moved()
        stopped = [node for node in self.cluster.nodes if self._of(node).process() is None]
        if stopped:
            self._start(stopped, progress)
        docker.for_each(self.cluster.nodes, lambda node: self._await_boot(node, progress, report=node in stopped))
        return Created(self.machines(), {node.name: int(node in stopped) for node in self.cluster.nodes})

    def machines(self) -> tuple[Machine, ...]:
        """Return the machines that run. We made their host keys, so the first SSH connection is verified."""
        return tuple(
            Machine(
                node.name, str(node.address), 22, "root", (self._of(node).host_key,), slowness=slowness(self.cluster)
            )
            for node in self.cluster.nodes
            if self._of(node).process() is not None
        )

    def destroy(self, node: str | None = None) -> tuple[str, ...]:
        """Remove the machines with their disks, then the network. With `node`, remove only that machine."""
        return (*destroy(self.cluster.env, node), *docker.destroy(self.cluster.env, node))

    def _of(self, node: Node) -> VirtualMachine:
        return VirtualMachine(_folder(self.cluster.env) / node.name)

    def _refuse_moved(self) -> None:
        for node in self.cluster.nodes:
            machine = self._of(node)
            if machine.folder.exists() and machine.address != node.address:
                raise MachinesError(
                    f"the machine has the address {machine.address}, and the topology says {node.address}",
                    where=node.name,
                    next_step=f"undo the change; or {self._destroying(node)}",
                )

    def _destroying(self, node: Node) -> str:
        return f"`bootstrap destroy --env {env_option(self.cluster)} --node {node.name}` (its data goes), then again"

    def _start(self, nodes: Sequence[Node], progress: Progress) -> None:
        _as_root()  # before minutes of building
        engine.ensure(progress, {**image.programs(), **PROGRAMS})
        engine.install(PROGRAMS, progress, why="the virtual machines run in it")
        preflight.require(self.cluster)
        docker_network.ensure(self.cluster, progress)
        bridge = f"br-{inspect('network', [network_name(self.cluster.env)])[0]['Id'][:12]}"
        missing = [node for node in nodes if not self._of(node).folder.exists()]
        if missing:
            identity = (disk.SCRIPTS / "qemu.sh").read_text(encoding="utf-8")
            shared = disk.ensure(self.cluster, progress, customize=identity)
            for node in missing:
                self._make(node, shared)
        emulated = qemu_machine.why_emulated()
        progress("", "emulating" if emulated else "using KVM")
        for node in nodes:
            machine, size = self._of(node), machine_size.of(self.cluster, node)
            progress(node.name, f"starting with {size.memory} MiB and {size.cpus} CPUs")
            _unplug(machine)
            _tool(node.name, *_as_root(), "ip", "tuntap", "add", machine.tap, "mode", "tap", "user", str(os.geteuid()))
            _tool(node.name, *_as_root(), "ip", "link", "set", machine.tap, "master", bridge, "up")
            _tool(node.name, *machine.arguments(size, kvm=not emulated))

    def _make(self, node: Node, shared: Path) -> None:
        """Write the files of a machine. Its folder appears only when it is complete."""
        final = self._of(node).folder
        draft = VirtualMachine(final.with_name(f".{node.name}"))
        shutil.rmtree(draft.folder, ignore_errors=True)  # of a killed run
        draft.folder.mkdir(mode=0o700, parents=True)
        os.link(shared, draft.base)
        overlay = ("-f", "qcow2", "-F", "qcow2", "-b", draft.base.name, str(draft.disk))
        _tool(node.name, "qemu-img", "create", "-q", *overlay)
        _tool(node.name, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", str(draft.folder / "host_key"))
        texts = {
            "name": node.name,
            "address": f"{node.address}/{self.cluster.network.prefixlen}",
            "authorized_keys": ssh_keys.public_line(self.cluster.env),
            "known_hosts": f"{node.address} {draft.host_key}",
        }
        for name, text in texts.items():
            (draft.folder / name).write_text(f"{text}\n", encoding="utf-8")
        draft.folder.rename(final)

    def _await_boot(self, node: Node, progress: Progress, *, report: bool) -> None:
        """Wait until systemd has booted and lets us in. Fail at once if QEMU exits, or our key is rejected."""
        machine, started = self._of(node), time.monotonic()
        options = ("BatchMode=yes", "IdentitiesOnly=yes", "StrictHostKeyChecking=yes", "ConnectTimeout=30")
        ssh = ["ssh", "-F", "none", "-i", str(ssh_keys.ensure(self.cluster.env)), *(f"-o{each}" for each in options)]
        ssh += ["-oUserKnownHostsFile=known_hosts", f"root@{node.address}", "systemctl is-system-running --wait"]
        deadline = pace.now() + BOOT_SECONDS
        while True:
            slow_nodes.note_late(self.cluster.env, [node.name])  # a machine with all its services boots longest
            done = run(ssh, timeout=120, cwd=machine.folder)
            seconds = time.monotonic() - started
            if done.out.strip() in {"running", "degraded"}:
                if report:
                    progress(node.name, f"answers on SSH after {seconds:.0f} s")
                return
            if "Permission denied" in done.err:
                raise MachinesError(
                    "the machine rejects the environment's SSH key",
                    where=node.name,
                    cause="it was made with another state folder",
                    next_step=f"name that folder in UTOPIA_STATE_DIR; or {self._destroying(node)}",
                )
            if machine.process() is None or pace.now() > deadline:
                console = machine.console.read_text(encoding="utf-8", errors="replace").splitlines()
                raise MachinesError(
                    "QEMU has ended" if machine.process() is None else f"the machine did not boot in {seconds:.0f} s",
                    where=node.name,
                    lines=[*console[-20:], *done.tail(3)],
                    cause="the host may lack memory or processor time",
                    next_step=f"look at {machine.console}; then run the same command again",
                )
            time.sleep(_POLL_SECONDS)


def destroy(env: str, node: str | None = None) -> tuple[str, ...]:
    """Remove the virtual machines of `env`, or one of them. This needs no readable topology."""
    removed = []
    for folder in sorted(_folder(env).glob("[!.]*")):
        if node in (None, folder.name):
            machine = VirtualMachine(folder)
            machine.switch_off()
            _unplug(machine)
            gone = folder.with_name(f".{folder.name}")  # a half removed machine must not look like a whole one
            shutil.rmtree(gone, ignore_errors=True)
            shutil.rmtree(folder.rename(gone))
            removed.append(folder.name)
    if node is None and _folder(env).exists():
        shutil.rmtree(_folder(env))
    return tuple(removed)


def _folder(env: str) -> Path:
    return paths.cache_dir() / "qemu" / env


def _unplug(machine: VirtualMachine) -> None:
    if (_INTERFACES / machine.tap).exists():
        _tool(machine.folder.name, *_as_root(), "ip", "link", "delete", machine.tap)


def _as_root() -> list[str]:
    prefix = engine.privilege()
    if prefix is None:
        raise MachinesError(
            "the network interfaces of virtual machines need root",
            cause="we are not root and sudo asks for a password",
            next_step="run `sudo -v`, then the same command again",
        )
    return prefix


def _tool(node: str, *words: str) -> None:
    step = "correct what the lines above name, and run the same command again"
    run(words, timeout=120).require(MachinesError, f"`{' '.join(words[:4])} ...` failed", where=node, next_step=step)
