"""Read the exporter's settings: one JSON file. It has only the services of this node."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from utopia_lib.service import settings


@dataclass(frozen=True, slots=True)
class Endpoint:
    """An HTTP service. `login_file` holds user:password, `ca` verifies TLS."""

    url: str
    login_file: str = ""
    ca: str = ""


@dataclass(frozen=True, slots=True)
class Settings:
    """The settings. Names are those of the JSON file."""

    bind: str
    certificate: str
    key: str
    login_file: str  # lines of user:password: clients that may read metrics
    relays: dict[str, Endpoint] = field(default_factory=dict)  # /NAME answers what it answers
    mesos: dict[str, Endpoint] = field(default_factory=dict)  # master, agent
    docker_socket: str = ""
    zookeeper: str = ""  # address:port
    elasticsearch: Endpoint | None = None
    snapshots: Endpoint | None = None  # the repository of the log index's snapshots
    log_index: Endpoint | None = None  # the search of the log indices
    health: dict[str, Endpoint] = field(default_factory=dict)  # other services, which answer 200 while they can serve
    log_shipper: str = ""  # program that prints the shipper's counters as JSON
    tls_ports: tuple[str, ...] = ()  # address:port, whose certificates are checked
    tls_ca: str = ""
    markers: str = ""  # folder of services that wait for a restart
    units: bool = False  # whether systemd is asked for failed units
    statistics: tuple[str, ...] = ()  # files of other programs in the text format, *.prom
    proof: str = ""  # address:port of node-proof
    operation: str = ""  # file that the holder of the environment's lock touches
    scheduled_upgrade: str = ""  # file with the record of `bootstrap upgrade --scheduled`
    hosts: str = ""  # file with the hosts whose loss this node reports


def load(path: str | Path) -> Settings:
    """Read and check the file. Raise SettingsError with all errors."""
    return settings.parse(Settings, settings.read(path), str(path))
