"""Derive the secrets with the company's certificates for the edges."""

from __future__ import annotations

from dataclasses import replace

from bootstrap.topology import component_settings, sites
from bootstrap.topology.model import Cluster, Role

COMPONENT = "utopia-router"
SECRET = "given-certificate-"  # noqa: S105 - prefix of the names of secrets: given-certificate-NAME


def names(cluster: Cluster) -> list[str]:
    """Return the names of the certificates in the topology. Only our router serves them."""
    is_used = COMPONENT in cluster.roles[sites.INGRESS].components
    return list(component_settings.of(cluster, COMPONENT)["certificates"]) if is_used else []


def with_secrets(cluster: Cluster, role: Role) -> Role:
    """Return a role whose nodes also receive the certificates of the topology, if it is that of the edges."""
    if role.name != sites.INGRESS:
        return role
    return replace(role, secrets=(*role.secrets, *(SECRET + name for name in names(cluster))))
