"""Read the registry's settings: one JSON file. Secrets are in separate files that it names."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from utopia_lib.service import settings


@dataclass(frozen=True, slots=True)
class Settings:
    """The names are those of the JSON file."""

    bind: str  # address:port, with TLS
    certificate: str
    key: str
    zookeeper: tuple[str, ...]  # address:port
    zookeeper_login_file: str  # user:password, which can read the console's documents
    pull_login_file: str  # user:password of the agents, which may only pull
    storage: str = "http://127.0.0.1:5001"  # Debian's docker-registry
    storage_config: str = "/etc/utopia-registry/storage.yml"  # its configuration, for the garbage collection
    folder: str = "/var/lib/docker-registry"  # where it keeps the images
    keep_days: float = 30  # images stay so long after they were pushed, even if no release needs them
    quiet_seconds: float = 60  # after its last request, a push is over; docker waits up to 25 s before it repeats one
    zookeeper_path: str = "/utopia"
    zookeeper_ca_file: str | None = None  # for TLS
    offers: dict[str, str] = field(default_factory=dict)  # images that are always here: NAME:TAG -> file
    backup_login_file: str | None = None  # user:password of the backup service, which may push for every team
    private_teams: bool = True  # people and CI tokens pull only the images of their teams, and base/
    peer: str | None = None  # URL of the other registry
    peer_ca_file: str = ""  # verifies it


def load(path: str | Path) -> Settings:
    """Read and check the file. Raise SettingsError with every error."""
    return settings.parse(Settings, settings.read(path), str(path))
