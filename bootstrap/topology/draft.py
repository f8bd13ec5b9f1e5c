"""A topology as far as it could be read. Rules check it."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network
from typing import Any

from bootstrap.topology.finding import FileFinding, Keys
from bootstrap.topology.model import Role

LAB_AS_PRODUCTION = "UTOPIA_LAB_AS_PRODUCTION"


@dataclass(frozen=True, slots=True)
class Entry:
    """One key of `nodes`: one node, or a range of equal nodes.

    `addresses` is () if they could not be read; `names` still has the names.
    `mistyped_id`: the ZooKeeper id is not a number.
    """

    key: str
    names: tuple[str, ...]
    pattern: str
    addresses: tuple[IPv4Address, ...]
    roles: tuple[str, ...]
    zookeeper_id: int | None
    attributes: Mapping[str, Any]
    resources: Mapping[str, Any]
    mistyped_id: bool = False
    compact: bool | None = None
    host_names: tuple[str, ...] = ()  # if the addresses are written as names

    @property
    def keys(self) -> Keys:
        """Return its path in the file."""
        return ("nodes", self.key)


@dataclass
class Draft:
    """The input of the rules. `complete`: every entry was understood, so nodes can be counted.

    `everywhere`: roles of every node; each entry contains them, too.
    `defaults(component)` returns the settings of salt/<component>/defaults.yaml, or None.
    `releases()` returns the versions of every artifact, the default first.
    `remembered`: node -> ZooKeeper id at the last run. `members`: the ensemble after the last run
    that started it, or (). `removed`: old "component.key" -> what to do now.
    """

    env: str
    file: str
    roles: Mapping[str, Role]
    driver: str | None
    driver_settings: Mapping[str, Any]
    domain: str | None
    network: IPv4Network | None
    production: bool
    entries: tuple[Entry, ...]
    settings: Mapping[str, Any]
    providers: Mapping[str, Any] = field(default_factory=dict)
    everywhere: tuple[str, ...] = ()
    versions: Mapping[str, Any] = field(default_factory=dict)
    waivers: Mapping[str, Any] = field(default_factory=dict)
    complete: bool = True
    defaults: Callable[[str], Mapping[str, Any] | None] = lambda _component: None
    releases: Callable[[], Mapping[str, tuple[str, ...]]] = dict
    remembered: Mapping[str, int] = field(default_factory=dict)
    remembered_in: str = ""
    members: tuple[str, ...] = ()
    members_in: str = ""
    removed: Mapping[str, str] = field(default_factory=dict)
    states: Mapping[str, Any] = field(default_factory=dict)
    formulas: Mapping[str, Any] = field(default_factory=dict)

    @property
    def refuses_lab(self) -> bool:
        """Return whether lab machines and their settings are errors. Tests run production's defaults on containers."""
        return self.production and not os.environ.get(LAB_AS_PRODUCTION)

    def provider(self, role: Role) -> str:
        """Return the provider of `role`: the one in the topology, else the default, or "" if there is none."""
        asked = self.providers.get(role.name)
        known = [provider.name for provider in role.providers]
        return asked if asked in known else role.default_provider

    def gives(self, entry: Entry, role: str) -> tuple[Keys, list[str]]:
        """Return where the file gives `role` to the nodes of an entry, and the list at that place."""
        if role in self.everywhere:
            return ("everywhere",), list(self.everywhere)
        return (*entry.keys, "roles"), [name for name in entry.roles if name not in self.everywhere]

    def finding(self, keys: Keys, value: Any, message: str, fix: str, *, severity: str = "error") -> FileFinding:
        """Return a finding about this topology's file."""
        return FileFinding(self.file, keys, value, message, fix, severity)

    def with_role(self, role: str) -> Iterator[tuple[Entry, str]]:
        """Yield entry and name of every node with `role`."""
        for entry in self.entries:
            if role in entry.roles:
                for name in entry.names:
                    yield entry, name
