"""Create and remove machines: with Docker, with Vagrant, with QEMU, or existing hosts over SSH.

Existing hosts can also join machines that we create.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol

from bootstrap.base.errors import UsageError
from bootstrap.base.process import Progress
from bootstrap.topology import parts
from bootstrap.topology.model import Cluster, Machine

NAMES = ("docker", "vagrant", "ssh", "qemu")


@dataclass(frozen=True, slots=True)
class Created:
    """All machines of the environment, and the number of changes per node (0 = it existed)."""

    machines: tuple[Machine, ...]
    changes: Mapping[str, int]


class Driver(Protocol):
    """The functions of a driver. All of them can be repeated."""

    def create(self, progress: Progress) -> Created:
        """Create or start every machine of the topology. Return when sshd answers on all of them."""
        ...

    def machines(self) -> tuple[Machine, ...]:
        """Return the machines of the topology that run now."""
        ...

    def destroy(self, node: str | None = None) -> tuple[str, ...]:
        """Remove what create() made, or one machine of it, and nothing else. Return the names of removed objects."""
        ...


def get(cluster: Cluster) -> Driver:
    """Return the topology's driver."""
    created, existing = parts.created(cluster), parts.existing(cluster)
    if created.nodes and existing.nodes:
        from bootstrap.drivers.mixed import MixedDriver

        return MixedDriver(get(created), get(existing))
    if cluster.driver == "docker":
        from bootstrap.drivers.docker import DockerDriver

        return DockerDriver(cluster)
    if cluster.driver == "vagrant":
        from bootstrap.drivers import vagrant

        return vagrant.get(cluster)
    if cluster.driver == "qemu":
        from bootstrap.drivers.qemu import QemuDriver

        return QemuDriver(cluster)
    if cluster.driver == "ssh":
        from bootstrap.drivers.ssh import SshDriver

        return SshDriver(cluster)
    raise UsageError(
        f"there is no driver {cluster.driver!r}",
        where=str(cluster.path),
        next_step=f"set driver.name to one of: {', '.join(NAMES)}",
    )
