"""Define the words of the project as types: environment, node, role, artifact (see docs/understand/architecture.md).

These are plain frozen values. `config.load()` creates them. `plan.py` derives everything else, such as
the quorum and connection strings.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Any

CA_FILE = "/etc/utopia/ca.crt"  # the CA of the environment, on every node
ROLE_RECORDS = "/var/lib/utopia/roles"  # on a node: a file for each role of the site that it has had
BASE_ROLE = "base"  # every node has it implicitly
ADMIN_ROLE = "admin"  # the node with the Salt master and the artifact server
OWN_STATES = "site"  # the folder of the operator's states on the master, and their pillar key; never a component
OWN_STATES_RULE = "states/ is served below salt://site/, and a tree that needs its own root belongs in formulas/"
FORMULAS = "formula"  # the folder on the master with a state for each of the site's formulas; never a component
CALLERS = ("nodes", "operator", "users", "network")  # callers of a port that are not roles
LAB_DRIVERS = ("docker", "vagrant")  # their machines are disposable and share the kernel of their host
CREATING_DRIVERS = (*LAB_DRIVERS, "qemu")  # their machines are disposable, in a network of this computer
VAGRANT_PROVIDERS = ("docker", "libvirt", "virtualbox")  # of driver vagrant; the first is the default


def is_lab(driver: str | None, settings: Mapping[str, Any]) -> bool:
    """Return whether machines of this driver share a kernel: local machines, and hosts with the setting `lab`."""
    return driver in LAB_DRIVERS or (driver == "ssh" and settings.get("lab") is True)


def pretends_open_files(settings: Mapping[str, Mapping[str, Any]]) -> bool:
    """Return whether the log index is shown a higher limit of open files than its machines have."""
    return settings.get("elasticsearch", {}).get("lab_pretend_open_files") is True


@dataclass(frozen=True, slots=True)
class Port:
    """A port that a role listens on. `protocol` is "tcp" or "udp"."""

    name: str
    number: int
    protocol: str


@dataclass(frozen=True, slots=True)
class Page:
    """A web page of a role. `secret` is the file with the password, or "" if there is no login."""

    name: str
    port: int
    scheme: str = "http"
    path: str = "/"
    user: str = ""
    secret: str = ""

    def url(self, address: str) -> str:
        """Return the URL of the page on a node."""
        return f"{self.scheme}://{address}:{self.port}{self.path}"

    def login(self, secrets: Path) -> str:
        """Return the user and the file with the password, never the password."""
        return f"{self.user}, password in {secrets / self.secret}" if self.secret else "none"


@dataclass(frozen=True, slots=True)
class Site:
    """A host name of the platform at the edge: NAME.<domain>. `health`: path that answers 200 if a node can serve."""

    name: str
    port: Port
    health: str


@dataclass(frozen=True, slots=True)
class Addition:
    """Components that a provider adds on nodes that also have `role`. They get a phase of their own."""

    role: str
    components: tuple[str, ...]
    restart: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Provider:
    """One implementation of a role, and what it adds to the row."""

    name: str
    components: tuple[str, ...] = ()
    restart: Mapping[str, str] = field(default_factory=dict)
    secrets: tuple[str, ...] = ()
    artifacts: tuple[str, ...] = ()
    tls: tuple[str, ...] = ()
    additions: tuple[Addition, ...] = ()


@dataclass(frozen=True, slots=True)
class Requirements:
    """The needs of a role. Memory in MiB, disk in GiB per path; a path is absolute or the name of a setting.

    `data`: folders that must be empty or ours. `run`: folders that contain programs. `swap`: whether it may swap.
    `compact`: the memory that its default provider uses on a compact node.
    """

    memory: int = 0
    disk: Mapping[str, int] = field(default_factory=dict)
    data: tuple[str, ...] = ()
    run: tuple[str, ...] = ()
    modules: tuple[str, ...] = ()
    map_count: int = 0
    open_files: int = 0
    swap: bool = True
    compact: int = 0


@dataclass(frozen=True, slots=True)
class Door:
    """A page with basic authentication on the nodes of a role. `tls`: with every provider."""

    role: str
    port: str
    path: str
    tls: bool = False


@dataclass(frozen=True, slots=True)
class Password:
    """`gap`: what fails during the switch, because the servers know only one value; "" if they accept two.

    `doors`: where the old value is tried in the end, as `user`. `alternates`: the new value belongs to another user.
    """

    user: str = ""
    doors: tuple[Door, ...] = ()
    gap: str = ""
    alternates: bool = False


@dataclass(frozen=True, slots=True)
class Role:
    """A row of the role table; pillar/README.md explains its keys. In a Cluster, it includes the chosen provider.

    `names`: the key `certificate`. `always_tls`: the row's `tls`. `tls`, `additions`: the provider's `tls` and `with`.
    Only a role of the site has a `folder`, with its `files` by their relative path, and the `defaults` of its settings.
    """

    name: str
    summary: str
    components: tuple[str, ...]
    needs: tuple[str, ...] = ()
    after: tuple[str, ...] = ()
    beside: tuple[str, ...] = ()
    counts: tuple[int, ...] = ()
    ports: tuple[Port, ...] = ()
    callers: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    connections: Mapping[str, int] = field(default_factory=dict)
    probe: str | None = None
    restart: Mapping[str, str] = field(default_factory=dict)
    secrets: tuple[str, ...] = ()
    providers: tuple[Provider, ...] = ()
    artifacts: tuple[str, ...] = ()
    pages: tuple[Page, ...] = ()
    site: Site | None = None
    names: tuple[str, ...] = ()
    provider: str = ""
    tls: tuple[str, ...] = ()
    requires: Requirements = field(default_factory=Requirements)
    additions: tuple[Addition, ...] = ()
    added: Mapping[str, str] = field(default_factory=dict)
    always_tls: tuple[str, ...] = ()
    health: Mapping[str, str] = field(default_factory=dict)
    unasked: str = ""
    leader: str = ""
    stop: int | None = None
    worker: bool = False
    units: tuple[str, ...] = ()
    tree: Mapping[str, str] = field(default_factory=dict)
    recovery: tuple[str, ...] = ()
    passwords: Mapping[str, Password] = field(default_factory=dict)
    folders: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    wipe: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    carry: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    folder: Path | None = None
    files: Mapping[str, Path] = field(default_factory=dict)
    defaults: Mapping[str, Any] = field(default_factory=dict)
    saved: tuple[str, ...] = ()  # the folders of a site's role that are in backups

    @property
    def before(self) -> tuple[str, ...]:
        """Return the roles that come first if the cluster has them."""
        return (*self.needs, *self.after, *self.beside)

    @property
    def unit(self) -> str:
        """Return the service that provides the role, whatever the provider: the last one to be restarted."""
        return [self.name, *self.restart][-1]

    @property
    def ready_page(self) -> Page | None:
        """Return the page that answers 200 while a node can serve, if the row has `health` or `site`."""
        for port in self.ports:
            if port.name == self.health.get("port") and "ready" in self.health:
                scheme = "http" if self.folder and port.name not in self.always_tls else "https"
                return Page("ready", port.number, scheme, self.health["ready"])
        return Page("ready", self.site.port.number, "https", self.site.health) if self.site else None

    @property
    def default_provider(self) -> str:
        """Return the provider to use if the topology names none: the first one, or "" if the row has none."""
        return self.providers[0].name if self.providers else ""

    def filled_by(self, name: str) -> Role:
        """Return the row with the additions of provider `name`."""
        chosen = next((provider for provider in self.providers if provider.name == name), Provider(name))
        safe = {port.number for port in self.ports if port.name in chosen.tls}
        return replace(
            self,
            provider=name,
            components=(*self.components, *chosen.components),
            restart={**self.restart, **chosen.restart},
            secrets=tuple(dict.fromkeys((*self.secrets, *chosen.secrets))),
            artifacts=tuple(dict.fromkeys((*self.artifacts, *chosen.artifacts))),
            pages=tuple(replace(page, scheme="https") if page.port in safe else page for page in self.pages),
            tls=chosen.tls,
            additions=chosen.additions,
        )

    def beside_roles(self, names: Collection[str]) -> Role:
        """Return the row with its additions for a node that has the roles `names`."""
        here = [addition for addition in self.additions if addition.role in names]
        return replace(
            self,
            components=(*self.components, *(name for addition in here for name in addition.components)),
            restart={**self.restart, **{name: share for addition in here for name, share in addition.restart.items()}},
        )


@dataclass(frozen=True, slots=True)
class Node:
    """A machine. The operator sets `zookeeper_id`; it never depends on the order of nodes."""

    name: str
    address: IPv4Address
    roles: tuple[str, ...]
    zookeeper_id: int | None = None
    attributes: Mapping[str, str] = field(default_factory=dict)
    resources: Mapping[str, str] = field(default_factory=dict)
    compact: bool = False
    host_name: str = ""  # if the address is written as a name; the first run records both


@dataclass(frozen=True, slots=True)
class Opening:
    """Something that an upgraded environment still allows, the settings that close it, and those that keep it."""

    what: str
    settings: Mapping[str, Any]
    keeping: Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class OwnState:
    """A Salt state from the operator's folder, the nodes that get it, and all its settings."""

    name: str
    nodes: frozenset[str]
    settings: Mapping[str, Any]
    secrets: tuple[str, ...] = ()
    modules: bool = False
    checks: bool = False

    @property
    def component(self) -> str:
        """Return its name for Salt, which is also the name of its phase."""
        return f"{OWN_STATES}.{self.name}"


@dataclass(frozen=True, slots=True)
class Formula:
    """An entry of `formulas`. `apply` and `pillar` have Salt's names. `pillar_files`: all files that `pillar` needs."""

    name: str
    nodes: frozenset[str]
    apply: tuple[str, ...]
    pillar: tuple[str, ...]
    pillar_files: Mapping[str, Path]
    secrets: tuple[str, ...]
    packages: tuple[str, ...]
    checks: bool = True

    @property
    def component(self) -> str:
        """Return the state that applies it, which is also the name of its phase."""
        return f"{FORMULAS}.{self.name}"


@dataclass(frozen=True, slots=True)
class Cluster:
    """One validated environment. `settings`: component -> key -> value, only what differs from the defaults.

    `versions`: artifact -> release, if not the default. `waivers`: preflight rule -> reason.
    `upgrade_from`: the older release that its services may still run, or "".
    `state_files`: path under the operator's states/ -> the file. `formula_files`: the same for formulas/.
    `extensions`: the artifacts that formulas get as Salt extensions.
    """

    env: str
    path: Path
    driver: str
    driver_settings: Mapping[str, Any]
    domain: str
    network: IPv4Network
    nodes: tuple[Node, ...]
    roles: Mapping[str, Role]
    settings: Mapping[str, Mapping[str, Any]]
    production: bool = False
    versions: Mapping[str, str] = field(default_factory=dict)
    waivers: Mapping[str, str] = field(default_factory=dict)
    upgrade_from: str = ""
    openings: tuple[Opening, ...] = ()
    states: tuple[OwnState, ...] = ()
    state_files: Mapping[str, Path] = field(default_factory=dict)
    formulas: tuple[Formula, ...] = ()
    formula_files: Mapping[str, Path] = field(default_factory=dict)
    extensions: tuple[str, ...] = ()

    @property
    def after_roles(self) -> tuple[OwnState | Formula, ...]:
        """Return the site's states and formulas in the order of their phases."""
        return (*self.states, *self.formulas)

    @property
    def lab(self) -> bool:
        """Return whether the machines that we create are disposable and share the kernel of their host."""
        return is_lab(self.driver, self.driver_settings)

    @property
    def own_roles(self) -> tuple[Role, ...]:
        """Return the roles that come from the operator's folder."""
        return tuple(role for role in self.roles.values() if role.folder)

    def with_role(self, role: str) -> tuple[Node, ...]:
        """Return the nodes with `role`, in the order of the topology. Every node has `base`."""
        if role == BASE_ROLE:
            return self.nodes
        return tuple(node for node in self.nodes if role in node.roles)

    def port(self, role: str, name: str) -> int:
        """Return the number of a port of the role table."""
        return {port.name: port.number for port in self.roles[role].ports}[name]

    def scheme(self, role: str, port: str) -> str:
        """Return how to begin the URLs of a port for HTTP."""
        return "https" if port in self.roles[role].tls else "http"


def salt_sleeps(nodes: int) -> bool:
    """Return whether Salt stops while it is idle. Then each connection to its API starts it."""
    return nodes == 1


@dataclass(frozen=True, slots=True)
class KeySources:
    """The origin of trusted host keys: the entries for `names` in known_hosts `files`, or else a `setting`."""

    files: tuple[Path, ...]
    names: tuple[str, ...]
    setting: str = ""


@dataclass(frozen=True, slots=True)
class Machine:
    """The SSH access to a node. `host_keys` are known_hosts key fields ("ssh-ed25519 AAAA...").

    `key`: the operator's private key file. Without it, `agent` allows the keys that OpenSSH would offer, else
    the environment's own key is used. `sudo_password`: where sudo's password comes from, "" = sudo needs none.
    `through`: the jump host. `more_keys`: files to offer after `key`. `slowness`: multiplies time limits.
    `alias`: the written address, if its block in an ssh_config applies. `key_sources` and `remarks` explain errors.
    `agent_socket`: the IdentityAgent of an ssh_config, as a path or "none"; "" = SSH_AUTH_SOCK.
    """

    node: str
    address: str
    port: int
    user: str
    host_keys: tuple[str, ...]
    key: str = ""
    agent: bool = False
    sudo_password: str = ""
    through: Machine | None = None
    more_keys: tuple[str, ...] = ()
    slowness: int = 1
    alias: str = ""
    key_sources: KeySources | None = field(default=None, compare=False)
    remarks: tuple[str, ...] = ()
    agent_socket: str = ""

    @property
    def way(self) -> tuple[Machine, ...]:
        """Return the jump hosts on the way, the first one first."""
        return (*self.through.way, self.through) if self.through else ()
