"""Limit a CA to the host names of its environment (RFC 5280, section 4.2.1.10).

A permitted name includes all names below it. Addresses are not limited: a restore keeps the CA, at any addresses.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from cryptography.x509 import GeneralName

    from bootstrap.topology.model import Cluster

_TOP_LEVEL = re.compile(r"[a-z]+|xn--.*")  # a node's name such as `app` would permit all sites below .app
_SHORT_NAMES = 50  # servers send the CA in each handshake, and OpenSSL limits its size


def wanted(cluster: Cluster) -> list[str]:
    """Return the names for a new CA. The platform calls no node by its short name, but an operator's script may."""
    nodes = sorted(cluster.nodes, key=lambda node: "mesos-agent" in node.roles)
    short = [node.name for node in nodes if not _TOP_LEVEL.fullmatch(node.name)]
    return [cluster.domain, "localhost", *short[:_SHORT_NAMES]]


def permitted(ca: bytes) -> list[str]:
    """Return the names that a CA is limited to, or none for an unlimited one."""
    from cryptography import x509

    extensions = (each.value for each in x509.load_pem_x509_certificate(ca).extensions)
    limits = (each for each in extensions if isinstance(each, x509.NameConstraints))
    return [name.value for each in limits for name in each.permitted_subtrees or () if isinstance(name, x509.DNSName)]


def usable(names: list[GeneralName], ca: bytes) -> list[GeneralName]:
    """Leave out the short names that the CA lacks. Clients would reject the whole certificate for one of them."""
    from cryptography import x509

    limits = permitted(ca)
    short = [name for name in names if isinstance(name, x509.DNSName) and "." not in name.value]
    return [name for name in names if not limits or name not in short or name.value in limits]
