"""Derive how the edges get certificates: from secrets of the company, and by ACME."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from bootstrap.topology import component_settings, sites
from bootstrap.topology.model import Cluster, Role

COMPONENT = "utopia-router"
SECRET = "given-certificate-"  # noqa: S105 - prefix of the names of secrets: given-certificate-NAME
HMAC = "given-acme-hmac"
_FOLDER = "/etc/utopia-router"


def acme(given: Mapping[str, Any], domain: str) -> dict[str, Any] | None:
    """Return the router's setting `acme` for that of the topology, or None without a server."""
    if not given.get("server"):
        return None
    return {
        "server": given["server"],
        "email": given.get("email") or f"hostmaster@{domain}",
        "ca_file": f"{_FOLDER}/acme-ca.crt" if given.get("ca") else None,
        "key_id": given.get("key_id", ""),
        "hmac_file": f"{_FOLDER}/acme-hmac" if given.get("key_id") else None,
        **({"domains": list(given["domains"])} if given.get("domains") else {}),
    }


def of(cluster: Cluster) -> dict[str, Any]:
    """Return the pillar data. Only an environment that uses ACME installs its client."""
    found = acme(_settings(cluster).get("acme", {}), cluster.domain)
    return {"acme": found, "acme_packages": ["lego"] if found else []}


def names(cluster: Cluster) -> list[str]:
    """Return the names of the certificates in the topology."""
    return list(_settings(cluster).get("certificates", ()))


def with_secrets(cluster: Cluster, role: Role) -> Role:
    """Return a role whose nodes also receive the certificates of the topology, if it is that of the edges."""
    if role.name != sites.INGRESS:
        return role
    bound = [HMAC] if (of(cluster)["acme"] or {}).get("key_id") else []
    return replace(role, secrets=(*role.secrets, *(SECRET + name for name in names(cluster)), *bound))


def _settings(cluster: Cluster) -> Mapping[str, Any]:
    """Return the settings of our router, or none if the edges run another one."""
    is_used = cluster.with_role(sites.INGRESS) and COMPONENT in cluster.roles[sites.INGRESS].components
    return component_settings.of(cluster, COMPONENT) if is_used else {}
