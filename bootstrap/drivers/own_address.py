"""Read the addresses of an existing host over SSH, and choose the one that its services bind to."""

from __future__ import annotations

import re
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network

from bootstrap.topology import addresses
from bootstrap.topology.model import CA_FILE

# `ip route get` sends nothing. A minimal installation lacks `ip`.
COMMAND = f"""PATH=$PATH:/usr/sbin:/sbin
echo addresses: $(hostname -I) $(ip -o -4 addr | sed 's/.* inet \\([0-9.]*\\).*/\\1/')
echo route: $(ip -4 route get 192.0.2.1 | sed -n 's/.* src \\([0-9.]*\\).*/\\1/p')
echo arrival: $(echo "$SSH_CONNECTION" | cut -d' ' -f3)
if [ -e {CA_FILE} ]; then echo set-up: yes; fi
"""


@dataclass(frozen=True, slots=True)
class Seen:
    """A host's addresses without loopback, the most likely one first, and whether any environment has set it up."""

    addresses: tuple[IPv4Address, ...]
    is_set_up: bool

    def own(self, written: IPv4Address, network: IPv4Network) -> IPv4Address:
        """Return the written address if the host has it, else one in the network of the nodes, else the first."""
        return min(self.addresses, key=lambda each: (each != written, each not in network), default=written)


def read(out: str) -> Seen:
    """Parse the output of COMMAND.

    The source of the default route comes first: a floating address may arrive at one that other hosts cannot reach.
    """
    lines = {key: rest.split() for key, rest in re.findall(r"^([a-z-]+):(.*)$", out, re.MULTILINE)}
    listed = lines.get("addresses", [])
    texts = dict.fromkeys((*lines.get("route", ()), *lines.get("arrival", ()), *listed))
    found = (IPv4Address(text) for text in texts if text in listed and addresses.is_address(text))
    return Seen(tuple(each for each in found if not (each.is_loopback or each.is_link_local)), "set-up" in lines)
