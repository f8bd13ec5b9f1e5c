"""Read the settings of the backup service: one JSON file. Secrets are in separate files that it names."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from utopia_lib.backups import destination
from utopia_lib.backups.destination import Access
from utopia_lib.backups.errors import InvalidError
from utopia_lib.service import settings
from utopia_lib.service.peers import Agents, Endpoints

NEVER = "never"
_UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


@dataclass(frozen=True, slots=True)
class Keep:
    """How many backups stay. The first four are restic's --keep options, for backups of the platform."""

    last: int = 4
    daily: int = 7
    weekly: int = 4
    monthly: int = 6
    application: int = 5  # for each application, of those that developers take


@dataclass(frozen=True, slots=True)
class ZooKeeper:
    """The ensemble. `login_file` has user:password of its superuser; `ca_file` verifies TLS."""

    servers: tuple[str, ...]  # address:port
    login_file: str
    ca_file: str | None = None
    trees: tuple[str, ...] = ()  # the paths that Salt creates


@dataclass(frozen=True, slots=True)
class Registry:
    """The platform's registry. `name`: the one that agents pull from. `others`: URLs with the same images."""

    url: str
    name: str
    login_file: str
    ca_file: str | None = None
    others: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Index:
    """The log index. `prefix`: that of the names of its indices."""

    urls: tuple[str, ...]
    login_file: str
    prefix: str
    ca_file: str | None = None


@dataclass(frozen=True, slots=True)
class RoleFolder:
    """A data folder of a site's role on one node. `address`: with the port of role-data."""

    role: str
    node: str
    address: str
    path: str

    @property
    def key(self) -> str:
        """Return the key of its stream."""
        return f"{self.role}/{self.node}{self.path}"


@dataclass(frozen=True, slots=True)
class Settings:
    """The names are those of the JSON file. A part without its section is not backed up."""

    environment: str
    lineage: str  # random, and the same for the whole life of an environment
    destination: str
    password_file: str
    release: str = ""
    s3_file: str = ""  # ACCESS_KEY:SECRET_KEY
    ssh_key_file: str = ""
    host_key: str = ""  # of the SFTP server
    s3_ca_file: str = ""
    every: str = "6h"
    keep: Keep = Keep()
    bind: str = ""  # address:port, with TLS. `serve` needs this and the next four
    certificate: str = ""  # the node's; also our client certificate
    key: str = ""
    ca: str = ""  # verifies the certificates of consoles
    login_file: str = ""  # lines of user:password: clients that may read the status and metrics
    consoles: tuple[str, ...] = ()  # their addresses, as in their certificates
    folder: str = "/var/lib/utopia-backup"
    state_file: str = "/var/lib/utopia/shared-state"
    release_file: str = "/var/lib/utopia/release.json"
    topology_folder: str = "/var/lib/utopia-backup/topology"
    edges: tuple[str, ...] = ()  # their addresses
    zookeeper: ZooKeeper | None = None
    registry: Registry | None = None  # part `images`
    index: Index | None = None  # part `logs`
    scheduler: Endpoints | None = None  # part `data`, with `agents`
    agents: Agents | None = None
    roles: tuple[RoleFolder, ...] = ()  # part `roles`
    region: str = ""  # of an S3 bucket
    bucket_lookup: str = ""
    local_folders: tuple[str, ...] = ()  # of this node, with data that a backup saves
    read_back: bool = False  # read all of the destination once a month
    log_index_disk: tuple[str, ...] = ()  # folder and low watermark of Elasticsearch, if this node runs it
    own_folder: str = ""  # has the backups until there is another destination
    copy_on: str = ""  # the agent that has a copy of that folder
    peer: str = ""  # address:port of the other service. Then `zookeeper` elects the writer
    is_second: bool = False  # the other one is on the admin node

    @property
    def is_own(self) -> bool:
        """Return whether the backups are on the environment's own machines."""
        return self.destination == self.own_folder

    @property
    def access(self) -> Access:
        """Return what opens the destination."""
        files = (self.password_file, self.s3_file, self.ssh_key_file)
        return Access(self.destination, *files, self.host_key, self.s3_ca_file, self.region, self.bucket_lookup)


def interval(every: str) -> int | None:
    """Return the seconds between scheduled backups, or None for `never`. Raise InvalidError."""
    if every == NEVER:
        return None
    if found := re.fullmatch(r"([1-9][0-9]{0,5})([smhd])", every):
        return int(found[1]) * _UNITS[found[2]]
    raise InvalidError(f"expected a time such as 30m, 6h or 1d, or {NEVER}; found {every!r}")


def _word(text: str) -> None:
    if not re.fullmatch(r"[\w.-]+", text, re.ASCII):  # it becomes a tag, and restic splits those at commas
        raise InvalidError(f"expected letters, digits and ._-, found {text!r}")


def _bind(text: str) -> None:
    if text and not re.fullmatch(r".*:[0-9]{1,5}", text):
        raise InvalidError(f"expected address:port, found {text!r}")


_CHECKS: Mapping[str, Callable[[str], object]] = {
    "environment": _word,
    "lineage": _word,
    "destination": destination.parse,
    "host_key": lambda text: text and destination.host_key(text),
    "region": destination.check_region,
    "bucket_lookup": destination.check_bucket_lookup,
    "every": interval,
    "bind": _bind,
    "peer": _bind,
}


def problem(key: str, value: Any) -> str | None:
    """Return the error in the value of a setting, which has the right type."""
    try:
        if key in _CHECKS:
            _CHECKS[key](value)
    except InvalidError as error:
        return str(error)
    return None


RANGES = {
    **dict.fromkeys(("keep.last", "keep.application"), (1, 1000)),
    **dict.fromkeys(("keep.daily", "keep.weekly", "keep.monthly"), (0, 10000)),
}
_NEEDED = {"folder": (), "sftp": ("host_key", "ssh_key_file"), "s3": ("s3_file",)}


def parse(document: Any, source: str) -> Settings:
    """Check a document. Raise SettingsError with every error."""
    lacking = _lacking(document) if isinstance(document, dict) else []
    try:
        found = settings.parse(Settings, document, source, settings.Rules(ranges=RANGES, value=problem))
    except settings.SettingsError as error:
        raise settings.SettingsError(source, [*error.problems, *lacking]) from None
    if lacking:
        raise settings.SettingsError(source, lacking)
    return found


def load(path: str | Path) -> Settings:
    """Read and check the file. Raise SettingsError with every error."""
    return parse(settings.read(path), str(path))


def _lacking(document: Mapping[str, Any]) -> list[str]:
    text = document.get("destination")
    if not isinstance(text, str) or problem("destination", text):
        return []
    kind = destination.parse(text).kind
    return [f"{key}: is missing, and an {kind} destination needs it" for key in _NEEDED[kind] if not document.get(key)]
