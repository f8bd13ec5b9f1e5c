"""Decide where a redirect or a page's link leads. Pure."""

from __future__ import annotations

import ipaddress
from dataclasses import dataclass
from enum import Enum, auto

from yarl import URL

_PORTS = {"http": 80, "https": 443}
_LONGEST = 100  # characters of an address in a message
_LOCAL_NAMES = (".internal", ".localdomain")


class Place(Enum):
    """Only HERE is ever requested."""

    HERE = auto()
    ELSEWHERE = auto()  # another host, which browsers may well reach
    INTERNAL = auto()
    OTHER_PORT = auto()
    WITHOUT_TLS = auto()


@dataclass(frozen=True, slots=True)
class Site:
    """`url`: the printed address. `https_port`: where people reach the edges with TLS. `team`: its owner."""

    url: URL
    https_port: int
    team: str

    @property
    def addresses(self) -> list[URL]:
        """Return the printed address, and the same with HTTPS."""
        if self.url.scheme == "https":
            return [self.url]
        # A lab publishes its edge on other ports, but only for the names that have one in their address.
        port = self.https_port if self.url.explicit_port else None
        return [self.url, self.url.with_scheme("https").with_port(port)]

    def place(self, page: URL, target: URL) -> Place:
        """Return where a browser gets to from `page`."""
        host = (target.raw_host or "").rstrip(".")
        if target.scheme not in _PORTS or not host:
            return Place.ELSEWHERE
        if host != self.url.raw_host:
            return Place.INTERNAL if self._is_internal(host) else Place.ELSEWHERE
        if (page.scheme, target.scheme) == ("https", "http"):
            return Place.WITHOUT_TLS
        is_served = any((each.scheme, each.port) == (target.scheme, target.port) for each in self.addresses)
        return Place.HERE if is_served else Place.OTHER_PORT

    def _is_internal(self, host: str) -> bool:
        try:
            return not ipaddress.ip_address(host).is_global
        except ValueError:
            own = self.url.raw_host or ""
            has_team = host.partition(".")[2] == self.team and not own.endswith(f".{self.team}")  # not a real domain
            return "." not in host or has_team or host.endswith(_LOCAL_NAMES)


def joined(base: URL, link: str) -> URL | None:
    """Return the address that a link means, without login and fragment. None: it is no address."""
    try:
        found = base.join(URL(link.strip()))
        return found.with_user(None).with_fragment(None) if found.raw_host and found.port else None
    except (ValueError, IndexError):
        return None


def shown(url: URL, beside: URL | None = None) -> str:
    """Return an address for a message; only its path if it has the origin of `beside`. A query can have secrets."""
    text = url.raw_path if beside and url.origin() == beside.origin() else f"{url.origin()}{url.raw_path}"
    text = text.encode("unicode_escape").decode()
    return text if len(text) <= _LONGEST else f"{text[:_LONGEST]}..."
