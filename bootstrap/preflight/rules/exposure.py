"""Warn about what the hosts cannot protect: an engine without security fixes, and traffic on a public network."""

from __future__ import annotations

from collections.abc import Iterator

from bootstrap.base import paths
from bootstrap.preflight.finding import HostFinding
from bootstrap.preflight.subject import Fleet
from bootstrap.topology import wireguard
from utopia.model.names import some


def engine_fixes(fleet: Fleet) -> Iterator[HostFinding]:
    """Report agents with Debian 12, in one finding. The machines of a lab isolate nothing anyway."""
    old = [
        name
        for name, each in fleet.subjects.items()
        if "docker" in each.node.roles and each.facts.version == "12" and not each.lab
    ]
    if old:
        yield fleet.subjects[old[0]].warning(
            f"the container engine of Debian 12 on {some(old)}",
            "that of Debian 13",
            "its runc lacks the fixes for CVE-2025-31133 and CVE-2025-52565, so a hostile image may become root there",
            f"run only images that you trust, or use Debian 13 ({paths.doc('operate/nodes.md#from-debian-12-to-13')})",
        )


def public_network(fleet: Fleet) -> Iterator[HostFinding]:
    """Report nodes that talk to each other at public addresses without encryption."""
    public = [name for name, each in fleet.subjects.items() if each.node.address.is_global]
    if public and len(fleet.cluster.nodes) > 1 and not fleet.cluster.with_role(wireguard.ROLE):
        yield fleet.subjects[public[0]].warning(
            f"a public address on {some(public)}",
            "a private network between the nodes, or WireGuard",
            "the passwords of Mesos and the requests to applications cross that network unencrypted",
            "write `settings: {wireguard: {enabled: true}}`",
        )
