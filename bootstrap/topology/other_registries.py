"""Derive who gets the passwords of other registries: the agents, which pull, and the consoles, which resolve tags."""

from __future__ import annotations

from dataclasses import replace

from bootstrap.topology import component_settings, console
from bootstrap.topology.model import Cluster, Role

COMPONENT, KEY = "docker", "registries"
PREFIX = "given-registry-"  # of their secrets. So no entry can send another secret to a registry
VARIABLES = "given-helper-"  # prefix of the secrets with the variables of a credential helper
_ROLES = ("mesos-agent", console.ROLE)


def with_secrets(cluster: Cluster, role: Role) -> Role:
    """Return the role with the passwords that it needs."""
    entries = component_settings.of(cluster, COMPONENT)[KEY].values() if role.name in _ROLES else ()
    names = sorted({entry[key] for entry in entries for key in ("password", "variables") if key in entry})
    return replace(role, secrets=(*role.secrets, *names)) if names else role
