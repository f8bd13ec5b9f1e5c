"""Read the member's settings: one JSON file. Secrets are in separate files that it names."""

from __future__ import annotations

from dataclasses import dataclass

from utopia_lib.service import settings


@dataclass(frozen=True, slots=True)
class Place:
    """The two ports of a member, each as address:port."""

    client: str
    peer: str


@dataclass(frozen=True, slots=True)
class Settings:
    """The names are those of the JSON file."""

    name: str
    members: dict[str, Place]  # also this one
    certificate: str
    key: str
    ca: str
    peer_name: str  # only the certificates of members have it
    login_file: str  # user:password of the platform
    folder: str = "/var/lib/utopia-failover"
    socket_folder: str = "/run/utopia-failover"  # only this service may open it: etcd checks no login

    @property
    def own(self) -> Place:
        """Return the ports of this member."""
        return self.members[self.name]


def load(path: str) -> Settings:
    """Read and check the file. Raise SettingsError with every error."""
    found = settings.parse(Settings, settings.read(path), path)
    if found.name not in found.members:
        raise settings.SettingsError(path, [f"members: {found.name} is missing"])
    return found
