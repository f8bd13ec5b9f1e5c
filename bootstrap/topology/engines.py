"""Return what runs an environment's machines: this machine's Docker engine, or a provider of Vagrant."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bootstrap.topology.model import VAGRANT_PROVIDERS, Cluster


def uses_engine(cluster: Cluster) -> bool:
    """Return whether the machines are containers of this machine's Docker engine."""
    return cluster.driver == "docker" or (cluster.driver == "vagrant" and vagrant_provider(cluster) == "docker")


def vagrant_provider(cluster: Cluster) -> str:
    """Return the provider for Vagrant."""
    return str(cluster.driver_settings.get("provider") or VAGRANT_PROVIDERS[0])


def uses_boxes(cluster: Cluster) -> bool:
    """Return whether the machines are virtual machines of Vagrant. They are disposable, but share no kernel."""
    return cluster.driver == "vagrant" and not uses_engine(cluster)


def slowness(cluster: Cluster) -> int:
    """Return the factor for time limits. Our virtual machines may be emulated, on a host that has other work."""
    return 5 if cluster.driver == "qemu" or uses_boxes(cluster) else 1


def with_asked_provider(driver: str, settings: Mapping[str, Any], environment: Mapping[str, str]) -> Mapping[str, Any]:
    """Return the settings of a driver. Vagrant's own variable overrides the provider of the topology."""
    asked = environment.get("VAGRANT_DEFAULT_PROVIDER")
    return {**settings, "provider": asked} if driver == "vagrant" and asked else settings
