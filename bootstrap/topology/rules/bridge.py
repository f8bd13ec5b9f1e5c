"""Check the network of containers. Docker avoids the networks that a node is in, but not those behind a router."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import IPv4Interface, IPv4Network

from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding

_DOCKER = "docker"
_KEYS = ("settings", _DOCKER, "config", "bip")
_DEFAULT = IPv4Network("172.17.0.0/16")
_FREE = (IPv4Interface("192.168.240.1/20"), IPv4Interface("10.255.240.1/20"))


def overlap(draft: Draft) -> Iterator[FileFinding]:
    """Report a bridge that Docker would reject, or that hides nodes."""
    if draft.network is None or not any(_DOCKER in entry.roles for entry in draft.entries):
        return
    free = next((each for each in _FREE if not each.network.overlaps(draft.network)), _FREE[0])
    given = _given(draft)
    if given is None:
        if _DEFAULT.overlaps(draft.network):
            message = f"overlaps {_DEFAULT}, the network of containers: agents may lose other nodes"
            fix = f"set {'.'.join(_KEYS)} to a free range, such as {free}"
            yield draft.finding(("network",), str(draft.network), message, fix, severity="warning")
        return
    bridge = _interface(given)
    if bridge is None:
        yield draft.finding(
            _KEYS, given, "must be the bridge's own address, with a prefix length", f"write something like {free}"
        )
    elif bridge.network.overlaps(draft.network):
        yield draft.finding(_KEYS, given, f"overlaps the network {draft.network}", f"use a free range, such as {free}")


def network(draft: Draft) -> IPv4Network:
    """Return the network of containers."""
    bridge = _interface(_given(draft))
    return bridge.network if bridge else _DEFAULT


def _given(draft: Draft) -> object:
    value: object = draft.settings
    for key in _KEYS[1:]:
        value = value.get(key) if isinstance(value, Mapping) else None
    return None if value == "" else value  # Docker reads "" as no choice


def _interface(given: object) -> IPv4Interface | None:
    if not isinstance(given, str) or not given.partition("/")[2].isdigit():
        return None
    try:
        return IPv4Interface(given)
    except ValueError:
        return None
