"""A rented Debian 13 host, a laptop, and the way between them.

    laptop --- outer network --- router --- provider's network --- host, jump host

The router does the work of two. As the provider's, it translates the host's address, and passes only the ports 22,
80 and 443. As the one at home, it gives the laptop an outer address that can change.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from clients import host_memory, packet_capture

from bootstrap.topology import debian
from labs.bare_hosts import JUMP, USER, Bare, BareHosts

HOST, LAPTOP, ROUTER = "rented", "laptop", JUMP  # the router is the first machine of the outer network
_RELEASE = next(release for release in debian.RELEASES if release.version == "13")
_HOMES = "198.51.100"  # reserved for examples; only the host and the router see these addresses
_RULES = """\
table ip way {{
    set refused {{ type ipv4_addr . inet_service; flags dynamic; }}
    chain guard {{
        type filter hook prerouting priority raw;
        ip daddr {outer} tcp dport {{ 22, 80, 443 }} accept
        ip daddr {outer_jump} tcp dport 22 accept
        ip saddr {laptop} meta l4proto {{ tcp, udp }} add @refused {{ ip daddr . th dport }}
        ip saddr {laptop} drop
    }}
    chain provider {{
        type nat hook prerouting priority dstnat;
        ip saddr {laptop} dnat to ip daddr map {{ {outer} : {own}, {outer_jump} : {jump} }}
    }}
    chain home {{ type nat hook postrouting priority srcnat; }}
}}
"""
_ROOT_LOGIN = f"""\
install -D -m 600 /home/{USER}/.ssh/authorized_keys /root/.ssh/authorized_keys
echo 'AllowUsers root' >>/etc/ssh/sshd_config.d/site.conf
systemctl restart ssh
"""


class RentedNetwork:
    """It uses 172.30.NUMBER.0/24 and the next network. `outer`: the host's address as its provider shows it."""

    def __init__(self, number: int, folder: Path) -> None:
        inner, outer = f"172.30.{number}", f"172.30.{number + 1}"
        self.own, self._gateway = f"{inner}.10", f"{inner}.4"
        self.outer, self.outer_jump, self._laptop = f"{outer}.10", f"{outer}.5", f"{outer}.6"
        self.provider = BareHosts(f"provider-{number}", f"{inner}.0/24", f"{inner}.5", folder, _RELEASE)
        self.home = BareHosts(f"home-{number}", f"{outer}.0/24", self.outer_jump, folder, _RELEASE)

    def make(self) -> None:
        """Create the machines and their routes. All reach the package sources, on a way past the router."""
        self.remove()
        self.provider.make([Bare(HOST, self.own, nested=True, memory=f"{host_memory.LIMIT}m")], routed=True)
        self.provider.give_sources(HOST)
        self.provider.run(HOST, f"set -e\n{_ROOT_LOGIN}")
        self.home.make([Bare(LAPTOP, self._laptop, nested=True)], routed=True)
        self.home.install(ROUTER, "nftables")
        self.provider.connect(self.home.container(ROUTER), self._gateway)
        rules = _RULES.format(
            outer=self.outer,
            outer_jump=self.outer_jump,
            own=self.own,
            jump=self.provider.jump_address,
            laptop=self._laptop,
        )
        self.home.run(ROUTER, f"sysctl net.ipv4.ip_forward=1 && ip address add {self.outer}/24 dev eth0")
        self.home.run(ROUTER, f"nft -f - <<END\n{rules}END")
        self.home.run(LAPTOP, f"ip route add {self.provider.network} via {self.outer}")  # to record such attempts
        for name in (HOST, JUMP):
            self.provider.run(name, f"ip route add {_HOMES}.0/24 via {self._gateway}")
        self.give_home_address(7)

    def give_home_address(self, last: int) -> str:
        """Change and return the address at which the host sees the laptop. The laptop's own one stays."""
        address = f"{_HOMES}.{last}"
        rule = f"add rule ip way home ip saddr {self._laptop} snat to {address}"
        self.home.run(ROUTER, f"nft 'flush chain ip way home; {rule}'")
        return address

    def refused(self) -> set[tuple[str, int]]:
        """Return each address and port that the laptop has tried in vain."""
        listed = json.loads(self.home.run(ROUTER, "nft --json list set ip way refused"))["nftables"][-1]["set"]
        return {tuple(element["concat"]) for element in listed.get("elem", ())}

    @contextmanager
    def captured(self, link: list[bytes]) -> Iterator[None]:
        """Add to `link` the frames that laptop and host send each other during the block."""
        # Through a file, because images pass faster than `docker exec` takes its output.
        buffered = ["sh", "-c", '"$@" >/root/frames && cat /root/frames && rm /root/frames', "sh"]
        with packet_capture.recorded([["docker", "exec", "-i", self.home.container(ROUTER), *buffered]]) as frames:
            yield
        link += frames[0]

    def remove(self) -> None:
        """Remove the router first, which is in both networks."""
        self.home.remove()
        self.provider.remove()
