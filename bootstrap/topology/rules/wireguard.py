"""Check the settings that encryption between the nodes depends on."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from bootstrap.topology.component_settings import at
from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding
from bootstrap.topology.wireguard import COMPONENT

_SMALLEST, _LARGEST = 576, 9000
_REVERSE_PATH = "net.ipv4.conf.all.rp_filter"


def settings(draft: Draft) -> Iterator[FileFinding]:
    """Report values with which no tunnel works. The rule `settings` reports wrong types."""
    mtu, sysctl = at(draft.settings, f"{COMPONENT}.mtu"), at(draft.settings, "base.sysctl")
    if type(mtu) is int and mtu and not _SMALLEST <= mtu <= _LARGEST:
        fix = "write 80 less than the MTU of the network between the nodes, or remove it"
        yield draft.finding(("settings", COMPONENT, "mtu"), mtu, f"must be from {_SMALLEST} to {_LARGEST}", fix)
    if at(draft.settings, f"{COMPONENT}.enabled") and isinstance(sysctl, Mapping) and sysctl.get(_REVERSE_PATH, 2) != 2:
        problem = "must be 2 with WireGuard: packets of a node arrive on the network and through the tunnel"
        yield draft.finding(("settings", "base", "sysctl", _REVERSE_PATH), sysctl[_REVERSE_PATH], problem, "remove it")
