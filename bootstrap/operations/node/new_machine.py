"""Write the address and the host key of a node's new machine into cluster.yaml."""

from __future__ import annotations

from collections.abc import Sequence

from bootstrap.base.errors import UsageError
from bootstrap.drivers import ssh_access
from bootstrap.operations import new_hosts
from bootstrap.operations.node.removal_edit import Edit
from bootstrap.topology.model import Cluster


def prepare(cluster: Cluster, nodes: Sequence[str], address: str, host_key: str) -> tuple[Cluster, Edit | None]:
    """Return the cluster with the new machine, and the edit if the file lacks it. Raise UsageError."""
    if not (address or host_key):
        return cluster, None
    name, *others = nodes
    if others:
        raise UsageError("--address and --host-key describe one machine", next_step=f"replace only {name}")
    node, entry = next(each for each in cluster.nodes if each.name == name), ssh_access.own(cluster).get(name, {})
    values: dict[tuple[str, ...], str] = {}
    # Behind address translation, the run asks the new host for its own address.
    if address and address != (entry.get("address") or node.host_name or str(node.address)):
        values[("driver", "hosts", name, "address") if entry.get("address") else ("nodes", name, "address")] = address
        if entry.get("host_key") and not host_key:
            raise UsageError(
                f"the topology has the host key of the old {name}; nothing was changed",
                where=str(cluster.path),
                next_step="add --host-key SHA256:..., which `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` "
                "prints on the new machine",
            )
    if host_key and host_key != entry.get("host_key"):
        values["driver", "hosts", name, "host_key"] = host_key
    if not values:
        return cluster, None
    edit, written = new_hosts.edited(cluster, values)
    return written, edit
