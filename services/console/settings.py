"""Read the console's settings: one JSON file. Secrets are in separate files that it names."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path

from utopia_lib.base.pem import is_certificate
from utopia_lib.model.names import is_label
from utopia_lib.service import settings
from utopia_lib.service.peers import Agents, Endpoints
from utopia_lib.service.webhook_addresses import entry_problem

_HTTPS = re.compile(r"https://[A-Za-z0-9.-]+(:[0-9]{1,5})?([/?][!-~]*)?")
_EMAIL = re.compile(r"[\w.'+!#^~-]+@[\w.-]+", re.ASCII)
_NO_CA = "expected the text of a CA's certificate, in PEM format"


@dataclass(frozen=True, slots=True)
class Registry:
    """Names of the platform's registry: the one that developers push to, and the one that agents pull from."""

    push: str
    pull: str


@dataclass(frozen=True, slots=True)
class CompanyLogin:
    """The company's OpenID provider, and what its groups mean. docs/reference/cluster-yaml.md explains each key."""

    issuer: str
    client_id: str
    client_secret_file: str
    team_prefix: str | None = None
    teams: dict[str, str] = field(default_factory=dict)  # group -> team
    operators: str = ""  # a group
    hours: float = 12
    scopes: tuple[str, ...] = ("profile", "email")
    name_claim: str = "preferred_username"
    groups_claim: str = "groups"
    ca: str = ""  # PEM; replaces the system's CAs
    members: dict[str, tuple[str, ...]] = field(default_factory=dict)  # group -> e-mail addresses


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
    failover_store: Endpoints | None = None  # where databases with a standby elect their primary
    zookeeper_ca_file: str | None = None  # for TLS
    index_pattern: str = "applogs-*"
    production: bool = False
    app_domains: tuple[str, ...] = field(default=())  # an application without routes gets NAME.DOMAIN in each
    registry: Registry | None = None
    scheduler: str = "utopia-scheduler"  # the provider of role marathon
    edges: tuple[str, ...] = ()  # addresses of the edges, which add the client's address to their requests
    agents: Agents | None = None
    images: Endpoints | None = None  # the platform's registry, to resolve tags
    other_registries: bool = False  # also resolve tags at other registries
    registries_file: str = ""  # JSON: host -> user, password and CA of such a registry
    backup: Endpoints | None = None  # the backup service. The console logs in with its certificate
    login: CompanyLogin | None = None
    private_teams: bool = True  # only its team reads an application's logs and uses its images
    webhooks: tuple[str, ...] = ()  # how their addresses may begin. Empty: notifications are off
    webhooks_ca: str = ""  # PEM; besides the system's CAs
    exec: bool = False  # the agents' setting. They enforce it; with this copy, no run waits for input in vain
    internal_port: int = 0  # of the edges of a closed environment: they answer for NAME.TEAM only there
    ingress: str = "utopia-router"  # the provider of that role

    @property
    def has_backups(self) -> bool:
        """Return whether an operator has set a destination."""
        return bool(self.backup and self.backup.urls)


def load(path: str | Path) -> Settings:
    """Read and check the file. Raise SettingsError with every error."""
    return settings.parse(Settings, settings.read(path), str(path), _rules())


def login_problems(document: object) -> list[str]:
    """Return the errors in the setting `login`, each as `login.KEY: PROBLEM`."""
    try:
        login = settings.parse(_OnlyLogin, {"login": document}, "settings", _rules()).login
    except settings.SettingsError as error:
        return error.problems
    admits = login.team_prefix is not None or login.teams or login.operators
    return [] if admits else ["login: no one could log in: add team_prefix, teams or operators"]


@dataclass(frozen=True, slots=True)
class _OnlyLogin:
    login: CompanyLogin


def _rules() -> settings.Rules:
    return settings.Rules({"login.hours": (0.25, 720)}, value=_value)


def is_https(url: object) -> bool:
    """Return whether this is an address with TLS, and without a login."""
    return isinstance(url, str) and _HTTPS.fullmatch(url) is not None


def _value(key: str, value: object) -> str | None:
    """Return the error in a value."""
    if key == "bind" and not (isinstance(value, str) and value.rpartition(":")[2].isdecimal()):
        return f"expected address:port, found {value}"
    if key == "webhooks" and isinstance(value, list):
        return "; ".join(f"an entry {problem}" for problem in map(entry_problem, value) if problem) or None
    if key.startswith("login.members.") and isinstance(value, list) and not all(map(_EMAIL.fullmatch, value)):
        return "expected e-mail addresses"
    if key == "webhooks_ca" and value and not is_certificate(value):
        return _NO_CA
    return _of_login(key.removeprefix("login."), value) if key.startswith("login.") and isinstance(value, str) else None


def _of_login(key: str, value: str) -> str | None:
    if key == "issuer" and (not is_https(value) or "?" in value or "/.well-known/" in value):
        return "expected the provider's https:// address, without /.well-known/..."
    if key in ("client_id", "name_claim", "groups_claim") and not value:
        return "is empty"
    if key.startswith("teams.") and not is_label(value):
        return f"expected a team of a-z, 0-9 and '-', found {value}"
    if key == "ca" and value and not is_certificate(value):
        return _NO_CA
    return None
