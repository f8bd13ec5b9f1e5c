"""Define the arguments of a machine's container, and decide what to do with an existing one. No I/O.

With cgroup v1, systemd boots as PID 1 without `--privileged`, because some CI machines lack one of its capabilities.
With cgroup v2, each machine has a tree of its own, and the engine mounts the freezer of v1 for the Mesos agent: the
kernel does not let a machine do that itself.
Each agent gets an anonymous volume for its own Docker engine, because overlayfs does not work on overlayfs.
"""

from __future__ import annotations

import enum
import hashlib
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Network
from typing import Any

from bootstrap.drivers.docker_cli import ARGUMENTS_LABEL, ENV_LABEL, NODE_LABEL, REFITTED_LABEL
from bootstrap.topology import backup
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.older import machines as older_machines

BOOT = "/usr/local/sbin/boot-machine"  # the command of a machine, which packaging/image/container.sh writes
_CAPABILITIES = (
    "SYS_ADMIN",
    "NET_ADMIN",
    "SYS_PTRACE",
    "DAC_READ_SEARCH",
    "SYSLOG",
    "IPC_LOCK",
    "LINUX_IMMUTABLE",
    "SYS_NICE",
    "SYS_TIME",
    "MAC_ADMIN",
    "MKNOD",
    "NET_RAW",
)
# An anonymous volume per machine; all show the same hierarchy, where each agent has a folder of its own.
_FREEZER = (
    "type=volume,dst=/run/mesos/cgroup/freezer,volume-opt=type=cgroup,volume-opt=device=mesos,volume-opt=o=freezer"
)
_SECURITY = ("seccomp=unconfined", "apparmor=unconfined", "systempaths=unconfined")


class Action(enum.Enum):
    """What create() does with a node."""

    MAKE = "make"
    REMAKE = "remove and make again"
    BOOT = "boot for the first time"
    START = "start again"
    KEEP = "keep"
    REFUSE = "refuse"


@dataclass(frozen=True, slots=True)
class Existing:
    """An existing container. `booted`: systemd has run in it. `network`: only while it runs."""

    name: str
    env: str
    node: str
    state: str
    booted: bool
    image: str
    arguments: str
    network: IPv4Network | None = None
    address: str = ""
    privileged: bool = False

    @classmethod
    def of(cls, facts: Mapping[str, Any]) -> Existing:
        """Read an object of `docker container inspect`."""
        labels = facts["Config"].get("Labels") or {}
        joined = facts.get("NetworkSettings", {}).get("Networks", {}).get(network_name(labels.get(ENV_LABEL, ""))) or {}
        return cls(
            name=facts["Name"].removeprefix("/"),
            env=labels.get(ENV_LABEL, ""),
            node=labels.get(NODE_LABEL, ""),
            state=facts["State"]["Status"],
            booted=REFITTED_LABEL in labels or not facts["State"]["StartedAt"].startswith("0001-"),
            image=facts["Config"]["Image"],
            arguments=labels.get(ARGUMENTS_LABEL, ""),
            network=_network(joined),
            address=(joined.get("IPAMConfig") or {}).get("IPv4Address", ""),
            privileged=bool(facts.get("HostConfig", {}).get("Privileged")),
        )


def _network(joined: Mapping[str, Any]) -> IPv4Network | None:
    address, bits = joined.get("IPAddress"), joined.get("IPPrefixLen")
    return IPv4Network(f"{address}/{bits}", strict=False) if address and bits else None


def container_name(env: str, node: str) -> str:
    return f"utopia-{env}-{node}"


def network_name(env: str) -> str:
    return f"utopia-{env}"


def decide(existing: Existing | None, env: str, arguments: str, image: str) -> Action:
    """Decide what to do. A machine that has run contains data, so it is never replaced silently.

    A newer image is no reason to replace a machine, because the next run updates it. Other container arguments cannot
    be applied to an existing machine, so they are an error, unless the driver refits it first.
    """
    if existing is None:
        return Action.MAKE
    if existing.env != env:
        return Action.REFUSE
    if existing.state in {"dead", "removing"}:
        return Action.REMAKE
    if not existing.booted:
        same = existing.arguments == arguments and existing.image == image
        return Action.BOOT if same else Action.REMAKE
    if existing.arguments != arguments:
        return Action.REFUSE
    return Action.KEEP if existing.state == "running" else Action.START


def create_arguments(cluster: Cluster, node: Node, *, cgroup_v2: bool) -> list[str]:
    """Return the arguments of `docker create` without the image. The label with the hash of `chosen` comes last."""
    arguments = _arguments(cluster, node, boot_arguments(cgroup_v2=cgroup_v2), cgroup_v2=cgroup_v2)
    return [*arguments, f"--label={ARGUMENTS_LABEL}={chosen(cluster, node, cgroup_v2=cgroup_v2)}"]


def chosen(cluster: Cluster, node: Node, *, cgroup_v2: bool) -> str:
    """Return a hash of what topology and host decide. How a machine boots belongs to its image, and stays with it."""
    return fingerprint(_arguments(cluster, node, [f"cgroup v2: {cgroup_v2}"], cgroup_v2=cgroup_v2))


def recognized(existing: Existing, cluster: Cluster, node: Node, *, cgroup_v2: bool) -> Existing:
    """Return a machine with today's hash, if an older release created it from the same topology.

    The mounts of roles that it has lost do not count: a restart would interrupt its other roles.
    """
    boots = older_machines.boot_arguments(cgroup_v2=cgroup_v2)
    for lost in ((), ("docker",), ("docker", "mesos-agent")):
        former = replace(node, roles=(*node.roles, *lost))
        older = [fingerprint(_arguments(cluster, former, boot, cgroup_v2=cgroup_v2)) for boot in boots]
        if existing.arguments in (chosen(cluster, former, cgroup_v2=cgroup_v2), *older):
            return replace(existing, arguments=chosen(cluster, node, cgroup_v2=cgroup_v2))
    return existing


def obstacle(existing: Existing, node: Node, *, cgroup_v2: bool) -> str:
    """Return why the files of a machine cannot move to a container with the wanted arguments, or ""."""
    if existing.address != str(node.address):
        return f"its services are set up for the address {existing.address}, and the topology has {node.address}"
    return "it was created when this host had another version of cgroups" if existing.privileged != cgroup_v2 else ""


def _arguments(cluster: Cluster, node: Node, boot: Sequence[str], *, cgroup_v2: bool) -> list[str]:
    arguments = [
        f"--name={container_name(cluster.env, node.name)}",
        f"--hostname={node.name}",
        f"--label={ENV_LABEL}={cluster.env}",
        f"--label={NODE_LABEL}={node.name}",
        f"--network={network_name(cluster.env)}",
        f"--ip={node.address}",
        "--restart=no",
        *boot,
        *_setting_arguments(cluster, node),
    ]
    if "docker" in node.roles:
        arguments.append("--volume=/var/lib/docker")
    if "mesos-agent" in node.roles and cgroup_v2:
        arguments.append(f"--mount={_FREEZER}")
    if backup.ROLE in node.roles and cluster.driver == "docker" and (folder := backup.folder(cluster)):
        mode = ":ro" if cluster.driver_settings.get("rehearsal") else ""  # no topology has this key
        arguments.append(f"--volume={folder}:{folder}{mode}")  # the backups outlive the machine
    return arguments


def fingerprint(arguments: Sequence[str]) -> str:
    """Return a hash of the arguments."""
    return hashlib.sha256(json.dumps(list(arguments)).encode()).hexdigest()[:16]


def boot_arguments(*, cgroup_v2: bool) -> list[str]:
    """Return the arguments that let systemd run as PID 1."""
    common = ["--tmpfs=/run", "--tmpfs=/run/lock", "--tmpfs=/tmp:exec", "--stop-signal=SIGRTMIN+3"]
    if cgroup_v2:
        return [*common, "--privileged", "--cgroupns=private"]
    return [
        *common,
        *(f"--cap-add={name}" for name in _CAPABILITIES),
        *(f"--security-opt={option}" for option in _SECURITY),
        "--cgroupns=host",
        "--volume=/sys/fs/cgroup:/sys/fs/cgroup:rw",
    ]


def _setting_arguments(cluster: Cluster, node: Node) -> list[str]:
    settings = cluster.driver_settings
    sized = cluster.driver == "docker"  # vagrant_inputs.py sets the sizes of Vagrant's machines
    arguments = [f"--{name}={settings[name]}" for name in ("memory", "cpus") if sized and settings.get(name)]
    if cluster.driver == "vagrant":  # its docker provider finds sshd only through a published port
        arguments.append("--publish=127.0.0.1::22")
    published: Mapping[str, Sequence[str]] = settings.get("publish") or {}
    return arguments + [f"--publish={mapping}" for mapping in published.get(node.name, ())]
