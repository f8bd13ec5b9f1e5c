"""Check the common address of the edges. The edges themselves check that it is free, and in their own network."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import AddressValueError, IPv4Address

from bootstrap.topology import edge_address
from bootstrap.topology.draft import Draft
from bootstrap.topology.finding import FileFinding
from bootstrap.topology.rules import nodes
from bootstrap.topology.sites import INGRESS

_KEYS = ("settings", edge_address.COMPONENT, "address")
_FREE = "choose an address in the edges' network that no machine has"


def address(draft: Draft) -> Iterator[FileFinding]:
    """Report an address that the edges cannot share. The rule `settings` reports a value that is not text."""
    text = edge_address.given(draft.settings)
    if not text or not isinstance(text, str):
        return
    try:
        problem, fix = _problem(draft, IPv4Address(text)), _FREE
    except AddressValueError:
        problem, fix = "is not an IPv4 address", "write four numbers without a prefix length, such as 10.20.0.30"
    if problem:
        yield draft.finding(_KEYS, text, problem, fix)
    edges = [name for _, name in draft.with_role(INGRESS)]
    if draft.complete and not edges:
        yield draft.finding(_KEYS, text, f"no node has the role {INGRESS}", "give it to two nodes, or remove this")
    elif draft.complete and len(edges) == 1:  # no error: the address must outlast the removal of an edge
        message = f"only {edges[0]} has the role {INGRESS}, so no edge can take the address over"
        yield draft.finding(_KEYS, text, message, "give the role to a second node", severity="warning")


def _problem(draft: Draft, wanted: IPv4Address) -> str:
    for entry in draft.entries:
        for name, own in zip(entry.names, entry.addresses, strict=False):
            if own == wanted:
                return f"is the address of {name}"
    if draft.network is None:
        return ""
    if wanted not in draft.network:
        return f"is outside the network {draft.network}"
    what = nodes.reserved(draft.network, draft.driver).get(int(wanted))
    return f"is {what}" if what else ""
