"""Derive the data for the Vagrantfile, so that Ruby only looks it up. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from bootstrap.base.errors import UsageError
from bootstrap.drivers import machine_size, relay
from bootstrap.drivers.docker_machine import BOOT, container_name, create_arguments
from bootstrap.topology.config import env_option
from bootstrap.topology.engines import vagrant_provider
from bootstrap.topology.model import VAGRANT_PROVIDERS, Cluster, Node

NO_IMAGE = "utopia-machine:not-baked"  # for commands of Vagrant that create no machine
NO_BOX = "utopia-not-built"  # likewise
_SIZES = {"memory": "UTOPIA_VAGRANT_MEMORY", "cpus": "UTOPIA_VAGRANT_CPUS"}
_BOOT = f'umask 077; mkdir -p /root/.ssh; printf "%s\\n" "$1" >/root/.ssh/authorized_keys; umask 022; exec {BOOT}'


def make(
    cluster: Cluster, environment: Mapping[str, str], *, key: Path, public_key: str, image: str, cgroup_v2: bool
) -> dict[str, Any]:
    """Return the data. `environment`: UTOPIA_VAGRANT_MEMORY (MiB) and UTOPIA_VAGRANT_CPUS override the topology."""
    provider = vagrant_provider(cluster)
    if provider not in VAGRANT_PROVIDERS:
        raise UsageError(
            f"VAGRANT_DEFAULT_PROVIDER is {provider!r}", next_step=f"choose from: {', '.join(VAGRANT_PROVIDERS)}"
        )
    memory, cpus = (_size(cluster, environment, name) for name in _SIZES)
    limits = [*([f"--memory={memory}m"] if memory else []), *([f"--cpus={cpus}"] if cpus else [])]  # of containers
    sizes = {node.name: machine_size.of(cluster, node) for node in cluster.nodes}
    return {
        "env": cluster.env,
        "spec": env_option(cluster),
        "provider": provider,
        "box": cluster.driver_settings.get("box") or NO_BOX,
        "netmask": str(cluster.network.netmask),
        "memory": memory or max(size.memory for size in sizes.values()),
        "cpus": cpus or max(size.cpus for size in sizes.values()),
        "key": str(key),
        "public_key": public_key,
        "image": image or NO_IMAGE,
        "command": ["/bin/sh", "-c", _BOOT, "boot", public_key],  # write the key first, then start systemd as PID 1
        "machines": [
            {
                "name": node.name,
                "address": str(node.address),
                "memory": memory or sizes[node.name].memory,
                "cpus": cpus or sizes[node.name].cpus,
                "relay": str(relay.folder(cluster.env) / node.name),
                "container": container_name(cluster.env, node.name),
                # Vagrant sets the name. Sizes do not count when a machine is compared.
                "arguments": [*create_arguments(cluster, node, cgroup_v2=cgroup_v2)[1:], *limits],
            }
            for node in cluster.nodes
        ],
    }


def published(cluster: Cluster, node: Node) -> dict[int, int]:
    """Return port of loopback -> port of a virtual machine. Only TCP with both numbers counts."""
    texts = (cluster.driver_settings.get("publish") or {}).get(node.name, ())
    pairs = (text.removesuffix("/tcp").split(":")[1:] for text in texts if not text.endswith("/udp"))
    return {int(outside): int(inside) for outside, inside in pairs if outside and int(outside)}


def _size(cluster: Cluster, environment: Mapping[str, str], name: str) -> int:
    """Return the size, or 0 if none is set."""
    variable = _SIZES[name]
    text = environment.get(variable) or str(cluster.driver_settings.get(name) or 0)
    if not text.isdigit():
        raise UsageError(f"{variable} is {text!r}, not a number", next_step=f"{variable}=2 vagrant up, or unset it")
    return int(text)
