"""Read the router's settings from a JSON file, and check every key and value."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from services.router.haproxy.model import HOST
from utopia_lib.routes.names import is_domain
from utopia_lib.routes.proxies import proxy_problem
from utopia_lib.service import rights, settings
from utopia_lib.service.rights import Rights
from utopia_lib.service.settings import SettingsError

__all__ = ["Settings", "SettingsError", "load", "parse", "secret"]

_LISTS = ("marathon_endpoints", "zookeeper_hosts", "groups")
TEMPLATE = Path(__file__).parent / "haproxy" / "files" / "haproxy.cfg.j2"


@dataclass(frozen=True)
class FixedRoute:
    """Host names of the platform itself, which no application can have. They need neither Marathon nor rules.

    `servers`: name in the certificate -> address:port, always over TLS. `ca`: the file that verifies them.
    `url`: where requests without TLS are redirected to. `health`: path that answers 200 while a server is healthy.
    `one_at_a_time`: all requests go to the first healthy server by name, so all edges choose the same one.
    """

    hosts: tuple[str, ...]
    servers: dict[str, str]
    ca: str
    url: str
    health: str
    one_at_a_time: bool = False


@dataclass(frozen=True)
class Acme:
    """`server`: the URL of its directory. `ca_file` verifies it, instead of the system's CAs.

    `key_id` and `hmac_file`: for a CA that binds accounts to its customers. `retry_seconds`: after the first failure.
    """

    server: str
    email: str
    ca_file: str | None = None
    key_id: str = ""
    hmac_file: str | None = None
    retry_seconds: float = 120  # so that five failures take an hour, the limit of Let's Encrypt
    program: str = "lego"
    domains: tuple[str, ...] = ()  # only names in these are ordered; empty: all

    def problems(self) -> dict[str, str]:
        """Return what is wrong, by key."""
        found = {}
        if not re.fullmatch(r"https://[A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]{1,5})?(/[!-~]*)?", self.server):
            found["server"] = "must be the https:// URL of an ACME directory"
        if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._+-]*@[A-Za-z0-9.-]+", self.email):
            found["email"] = "must be an e-mail address"
        if bool(self.key_id) != bool(self.hmac_file):
            found["key_id"] = "needs hmac_file, and hmac_file needs it"
        if self.retry_seconds < 1:
            found["retry_seconds"] = "must be at least 1"
        if not all(map(is_domain, self.domains)):
            found["domains"] = "must be domains in lower case and without a wildcard, such as example.com"
        return found


@dataclass(frozen=True)
class Settings:
    """Names are those of the JSON file. Times in seconds unless the name says otherwise; `None`: not used."""

    marathon_endpoints: tuple[str, ...]
    marathon_user: str | None = None
    marathon_password_file: str | None = None
    marathon_ca_file: str | None = None
    zookeeper_hosts: tuple[str, ...] = ()  # none: rules are neither read nor written
    zookeeper_path: str = "/marathon-haproxy/state"
    zookeeper_credentials_file: str | None = None
    zookeeper_ca_file: str | None = None  # for TLS
    bind: str = "0.0.0.0:8000"
    api_credentials_file: str | None = None  # user:password a line
    logins: dict[str, Rights] = field(default_factory=dict)  # of api_credentials_file; none: each has all rights
    api_certificate: str | None = None  # PEM files for TLS
    api_key: str | None = None
    api_plain_http: bool = False  # with a certificate: also answer clients that do not speak TLS
    http_port: int = 80
    https_port: int = 443
    certificates_dir: str | None = None
    haproxy_binary: str = "/usr/sbin/haproxy"
    haproxy_config: str = "/etc/haproxy/haproxy.cfg"
    haproxy_user: str | None = "haproxy"
    haproxy_chroot: str | None = "/var/lib/haproxy"
    maps_dir: str = "/etc/haproxy/maps"
    runtime_socket: str = "/run/haproxy/admin.sock"
    master_socket: str = "/run/haproxy/master.sock"
    state_file: str = "/var/lib/utopia-router/state.json"
    stats_port: int = 8404  # loopback only
    stats_credentials_file: str | None = None
    syslog_address: str | None = None
    template: str = str(TEMPLATE)
    resync_seconds: float = 60
    hard_stop_after: int = 600
    drain_seconds: float = 60
    coalesce_milliseconds: int = 75
    reload_seconds: float = 2  # at most one reload in so many
    default_routes: bool = False
    groups: tuple[str, ...] = ("*",)
    service_ports: bool = True  # applications with marathon-lb's labels answer on their service ports
    tcp_ports: tuple[int, ...] = (1024, 65535)
    domains: dict[str, str] = field(default_factory=dict)  # domain -> the only group of applications that may use it
    spare_backends: int = 16
    spare_slots: int = 8
    maxconn: int = 20000
    check_milliseconds: int = 1000
    fixed_routes: dict[str, FixedRoute] = field(default_factory=dict)
    topology_certificates_dir: str | None = None  # like certificates_dir, but Salt removes what it does not know there
    acme: Acme | None = None
    cut_old_connections: bool = False  # `hard_stop_after` after a reload, whichever application caused it
    old_processes_megabytes: int | None = None  # of all replaced processes together; None: a third of the machine's
    redirect_ports: dict[str, int] = field(default_factory=dict)  # behind forwarded ports: HTTP's -> that of HTTPS
    platform_ports: tuple[int, ...] = ()  # of other services on the edges
    internal_port: int | None = None  # like http_port, for consoles and for containers of older releases
    closed: bool = False  # NAME.TEAM leads to its application only at internal_port
    public_names: tuple[str, ...] = ()  # public host names that equal NAME.TEAM of their application
    trusted_proxies: tuple[str, ...] = ()  # addresses or networks whose forwarding headers count

    @property
    def api_address(self) -> tuple[str, int]:
        """Return host and port of `bind`. An empty host stands for all addresses."""
        host, _, port = self.bind.rpartition(":")
        return host.strip("[]") or "0.0.0.0", int(port)  # noqa: S104 - Bamboo's own default

    @property
    def reserved_ports(self) -> frozenset[int]:
        """Return the ports that no application can have as a TCP service."""
        own = {self.http_port, self.https_port, self.internal_port or self.http_port, self.stats_port}
        return frozenset({*own, self.api_address[1], *self.platform_ports})

    @property
    def domain_samples(self) -> dict[str, str]:
        """Return hosts of all reserved domains, each with its group. A rule that matches one is too wide."""
        return {host: group for domain, group in self.domains.items() for host in (domain, f"any.{domain}")}

    def reserved_for(self, host: str, app: str) -> str | None:
        """Return who alone may have the host, None if the application may. `app`: its id."""
        for name, route in self.fixed_routes.items():
            if host in route.hosts:
                return f"the platform ({name})"
        domain = host
        while domain and domain not in self.domains:
            domain = domain.partition(".")[2]
        group = self.domains.get(domain, "/").rstrip("/")
        return None if f"{app}/".startswith(f"{group}/") else f"group {group} (setting domains)"


def load(path: str | Path) -> Settings:
    """Read and check the file. Raises SettingsError."""
    return parse(settings.read(path), str(path))


def parse(document: Any, name: str = "settings") -> Settings:
    """Return the settings of a document. Lists may be texts with commas. Raises SettingsError with all errors."""
    if isinstance(document, dict):
        document = {key: _listed(value) if key in _LISTS else value for key, value in document.items()}
    made = settings.parse(Settings, document, name)
    if errors := _rules(made):
        raise SettingsError(name, errors)
    return made


def secret(path: str | None) -> str | None:
    """Return the content of a file without its line end, None without a file. Raises SettingsError."""
    return None if path is None else settings.secret(path)


def _listed(value: Any) -> Any:
    return [item.strip() for item in value.split(",")] if isinstance(value, str) else value


def _acme_rules(made: Settings) -> list[str]:
    errors = [f"acme.{key}: {problem}" for key, problem in made.acme.problems().items()] if made.acme else []
    if made.acme and not (made.zookeeper_hosts and made.certificates_dir):
        errors.append("acme: needs zookeeper_hosts and certificates_dir")
    return errors


def _redirect_rules(made: Settings) -> list[str]:
    return [
        f"redirect_ports: must lead from port to port, like 8080: 8443, found {http!r}: {https}"
        for http, https in made.redirect_ports.items()
        if not (re.fullmatch(r"[1-9][0-9]{0,4}", http) and 0 < https < 65536 and int(http) < 65536)
    ]


def _rules(made: Settings) -> list[str]:
    errors = list(rights.problems(made.logins))
    if not made.marathon_endpoints or not all(
        endpoint.startswith(("http://", "https://")) for endpoint in made.marathon_endpoints
    ):
        errors.append("marathon_endpoints: at least one, each http://HOST:PORT or https://HOST:PORT")
    if (made.marathon_user is None) != (made.marathon_password_file is None):
        errors.append("marathon_user and marathon_password_file: both or none")
    if (made.api_certificate is None) != (made.api_key is None):
        errors.append("api_certificate and api_key: both or none")
    if not made.zookeeper_path.startswith("/"):
        errors.append("zookeeper_path: must start with /")
    try:
        _, port = made.api_address
    except ValueError:
        port = 0
    if not 0 < port < 65536:
        errors.append(f"bind: must be HOST:PORT, found {made.bind!r}")
    errors += _redirect_rules(made)
    ports = [made.http_port, made.stats_port, *([made.https_port] if made.certificates_dir else [])]
    errors += [f"port {port}: must be 1 to 65535" for port in ports if not 0 < port < 65536]
    if len(set(ports)) != len(ports):
        errors.append("http_port, https_port and stats_port: must differ")
    if not all(map(is_domain, made.public_names)):
        errors.append("public_names: must be host names in lower case, such as example.shop")
    if len(made.tcp_ports) != 2 or not 0 < made.tcp_ports[0] <= made.tcp_ports[1] < 65536:
        errors.append("tcp_ports: must be the lowest and the highest port, [1024, 65535]")
    for domain, group in made.domains.items():
        if not HOST.fullmatch(domain):
            errors.append(f"domains: {domain!r} must be a name like shop.example, in lower case and without *")
        if not group.startswith("/"):
            errors.append(f"domains.{domain}: must be a group of applications like /shop, found {group!r}")
    errors += _acme_rules(made)
    errors += [f"trusted_proxies: {one!r} {problem}" for one in made.trusted_proxies if (problem := proxy_problem(one))]
    least = {"spare_slots": made.spare_slots, "old_processes_megabytes": made.old_processes_megabytes}
    return errors + [f"{key}: at least 1" for key, value in least.items() if value is not None and value < 1]
