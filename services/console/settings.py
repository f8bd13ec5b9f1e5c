"""Read the console's settings: one JSON file. Secrets are in separate files that it names."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from services.common import settings


@dataclass(frozen=True, slots=True)
class Endpoints:
    """Equal endpoints of a service. `login_file` has user:password; `ca` verifies TLS."""

    urls: tuple[str, ...]
    login_file: str = ""
    ca: str = ""


@dataclass(frozen=True, slots=True)
class Registry:
    """Names of the platform's registry: the one that developers push to, and the one that agents pull from."""

    push: str
    pull: str


@dataclass(frozen=True, slots=True)
class Agents:
    """The hosts with `data` folders. `file` has a JSON object of names and URLs; `ca` verifies TLS."""

    file: str
    ca: str


@dataclass(frozen=True, slots=True)
class Settings:
    """The names are those of the JSON file."""

    environment: str
    domain: str
    bind: str  # address:port
    certificate: str
    key: str
    url: str  # where people reach the console
    apps_url: str  # with {name}, where people reach an application
    zookeeper: tuple[str, ...]  # address:port
    zookeeper_login_file: str
    operator_password_file: str
    marathon: Endpoints
    router: Endpoints
    mesos: Endpoints | None = None
    index: Endpoints | None = None
    metrics: Endpoints | None = None  # Prometheus
    zookeeper_ca_file: str | None = None  # for TLS
    index_pattern: str = "applogs-*"
    production: bool = False
    app_domains: tuple[str, ...] = field(default=())  # an application without routes gets NAME.DOMAIN in each
    registry: Registry | None = None
    scheduler: str = "utopia-scheduler"  # the provider of role marathon
    edges: tuple[str, ...] = ()  # addresses of the edges, which add the client's address to their requests
    agents: Agents | None = None
    images: Endpoints | None = None  # the platform's registry, to resolve tags
    other_registries: bool = False  # also resolve tags at other registries, without a login
    backup: Endpoints | None = None  # the backup service. The console logs in with its certificate


def load(path: str | Path) -> Settings:
    """Read and check the file. Raise SettingsError with every error."""
    return settings.parse(Settings, settings.read(path), str(path), settings.Rules(value=_value))


def _value(key: str, value: object) -> str | None:
    """Return the error in a value."""
    if key == "bind" and not (isinstance(value, str) and value.rpartition(":")[2].isdecimal()):
        return f"expected address:port, found {value}"
    return None
