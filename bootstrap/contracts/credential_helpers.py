"""Try the credential helpers of other registries on a node."""

from __future__ import annotations

from collections.abc import Callable

from testinfra.host import Host

from bootstrap.topology import component_settings
from bootstrap.topology.model import Cluster, Node
from bootstrap.topology.other_registries import COMPONENT, KEY

_CHECK = "/usr/sbin/runuser -u %s -- env UTOPIA_REGISTRIES=%s /usr/lib/utopia/docker-credential-utopia check"


def failure(cluster: Cluster, node: Node, hosts: Callable[[str], Host], user: str, file: str) -> str:
    """Return why helpers give this user no login, or "". No login leaves the node."""
    if not any("helper" in entry for entry in component_settings.of(cluster, COMPONENT)[KEY].values()):
        return ""
    done = hosts(node.name).run(_CHECK, user, file)
    return ("; ".join(done.stderr.splitlines()) or f"status {done.rc}") if done.rc else ""
