"""Derive the size of a virtual machine from its roles, so that it passes preflight. No I/O."""

from __future__ import annotations

import math
from dataclasses import dataclass

from bootstrap.preflight import needs
from bootstrap.topology.model import Cluster, Node

LEAST_CPUS = 2
_TASKS_MIB = 2048  # for an agent whose topology does not say what it offers
# Preflight reads MemTotal. That lacks the kernel's own code, and its tables, which grow with the memory.
_KERNEL_MIB, _KERNEL_SHARE = 128, 0.03
_STEP_MIB = 256


@dataclass(frozen=True, slots=True)
class Size:
    """Memory in MiB, and the number of CPUs."""

    memory: int
    cpus: int


def of(cluster: Cluster, node: Node) -> Size:
    """Return what the roles of a node need, with what it offers to tasks."""
    wanted = needs.of(cluster, node).memory
    if "mesos-agent" in node.roles and "mem" not in node.resources:
        wanted += _TASKS_MIB
    memory = math.ceil((wanted * (1 + _KERNEL_SHARE) + _KERNEL_MIB) / _STEP_MIB) * _STEP_MIB
    offered = node.resources.get("cpus", "")
    cpus = math.ceil(float(offered)) if offered.replace(".", "", 1).isdecimal() else 0
    return Size(memory, max(LEAST_CPUS, cpus))
