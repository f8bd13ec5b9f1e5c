"""Warn of emulated machines before anything is built for them."""

from __future__ import annotations

from bootstrap.base import paths
from bootstrap.drivers.qemu_machine import why_emulated
from bootstrap.topology.engines import uses_boxes, vagrant_provider
from bootstrap.topology.model import Cluster


def warning(cluster: Cluster) -> str:
    """Return how slow the machines will be, and the faster way. Return "" unless QEMU must emulate them."""
    if cluster.driver == "qemu":
        faster = "set driver.name to docker"
    elif uses_boxes(cluster) and vagrant_provider(cluster) == "libvirt":
        faster = "export VAGRANT_DEFAULT_PROVIDER=docker"
    else:
        return ""
    why = why_emulated()
    return why and (
        f"the machines are emulated, because {why}. Programs run up to 40 times slower there, so a first setup of the "
        f"platform takes from 20 minutes to hours. Containers need minutes: {faster} "
        f"({paths.doc('operate/environments.md#without-kvm')})"
    )
